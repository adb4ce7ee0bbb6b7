"""Serves a folder on loopback as the S3 bucket `vault`, with the two requests that a restore needs: list and get."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit
from xml.sax.saxutils import escape


class Bucket(SimpleHTTPRequestHandler):
    def translate_path(self, path: str) -> str:
        return super().translate_path(path.removeprefix("/vault"))

    def do_GET(self) -> None:
        query = parse_qs(urlsplit(self.path).query)
        if "list-type" not in query:
            super().do_GET()
            return
        body = listing(Path(self.directory), query.get("prefix", [""])[0]).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def listing(folder: Path, prefix: str) -> str:
    sizes = {str(file.relative_to(folder)): file.stat().st_size for file in folder.rglob("*") if file.is_file()}
    rows = "".join(
        f"<Contents><Key>{escape(name)}</Key><Size>{size}</Size><LastModified>2027-01-09T00:00:00Z</LastModified></Contents>"
        for name, size in sorted(sizes.items())
        if name.startswith(prefix)
    )
    return f"<ListBucketResult>{rows}</ListBucketResult>"


@contextmanager
def serving(folder: Path) -> Iterator[str]:
    """Yields the URL of the backups under `prod`."""
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Bucket, directory=str(folder))) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"s3://vault/prod?endpoint=http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
