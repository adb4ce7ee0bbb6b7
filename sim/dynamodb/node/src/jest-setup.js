// Runs in Jest's sandbox, which loads its own copy of the SDK.

Reflect.get(globalThis, Symbol.for("stormglass.worker"))?.instrumentSdk(jest.requireActual);
