export const LOG_HOURS_MAX = 7 * 24;

export type LogRetentionBody = { readonly kind: 'logs.retention'; readonly hours: number };
export type LogRetentionCommand = { readonly type: 'logs.retention'; readonly hours: number };
