/**
 * Even before its login, a client can put a line break into the name of its user or database. A name has at most 63
 * bytes, so it cannot hold this longer text. Servers have it in their settings, so it must never change.
 */
export const LOG_MARK = 'Kith-reads-this-prefix-to-remove-values-and-to-find-the-owning-app';

/**
 * A reload applies all of these. The prefix comes first, so that no statement is logged without it. Its names have a
 * fixed width, so that none can pose as the next field. The odd spellings tell these values from an admin's own.
 */
export const LOG_SETTINGS = {
  log_line_prefix: `${LOG_MARK} %p %e %b:%q>%-63u %-63d %-63a `,
  log_parameter_max_length: '0.0B',
  log_lock_waits: 'Yes',
  log_min_duration_statement: '2000.0ms',
} as const;
