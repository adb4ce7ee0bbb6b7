import app
import pytest


@pytest.fixture(scope="session", autouse=True)
def table():
    table = app.create("items")
    expiry = {"AttributeName": "until", "Enabled": True}
    app.db.meta.client.update_time_to_live(TableName="items", TimeToLiveSpecification=expiry)
    yield table
    table.delete()
