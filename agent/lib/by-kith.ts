/** The author of commands that the agent issues itself. */
export const BY_KITH = { user: 'kith', request: null } as const;
