/** The longest timer. A copy can take days, and the agent ends one that stalls. */
export const WHILE_COPYING = { timeoutMs: 2 ** 31 - 1 } as const;
