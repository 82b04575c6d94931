/** A client sends one value with all requests of one command, so that the timeline can show them in one row. */
export const ACT_HEADER = 'kith-act';
