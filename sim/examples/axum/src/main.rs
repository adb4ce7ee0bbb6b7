//! One program for production and for the simulator.
//! Without the feature `simulated`, it serves: `axum-guest ADDRESS DIRECTORY [PRIMARY]`.

mod service;
#[cfg(feature = "simulated")]
mod simulated;

#[cfg(feature = "simulated")]
fn main() -> std::process::ExitCode {
    stormglass_harness::Simulation::<simulated::Service>::main()
}

#[cfg(not(feature = "simulated"))]
#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), service::Failure> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [address, directory, primary @ ..] = &arguments[..] else {
        return Err("usage: ADDRESS DIRECTORY [PRIMARY]".into());
    };
    service::start(address, directory, primary.first().cloned()).await?;
    std::future::pending().await
}
