/** Lets faults hit the calls that the test makes itself in this block. */
export function faults<T>(block: () => T): T;

/** Makes all earlier writes visible and all tables active, and deletes the expired items. */
export function settle(): Promise<void>;

/** Moves DynamoDB's clock forward for the rest of the test. */
export function advance(seconds: number): Promise<void>;
