/** The command of a server whose scripts obey a `ReplicaDriver`. Older servers have `./start`. */
export const SERVER_COMMAND = './start --takes-orders';

/** The name of the internal port through which a follower reaches its primary. */
export const REPLICATION_TYPE = 'replication';

/** Tells such a server whether it must wait for orders: `yes` or `no`. Agents that give no orders do not set it. */
export const REPLICATED_VAR = 'KITH_REPLICATED';
