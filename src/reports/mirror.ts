/** What a peer reports about a mirror that it holds or feeds. The holder's report outlives the writer. */
export type MirrorFact = {
  /** The mirror's name in the roles. */
  readonly copy: string;
  /** From the holder, once the mirror is complete. Rounded up, so that a healthy mirror causes little news. */
  readonly ageSeconds?: number;
  /** From the writer, during a long round. */
  readonly sentBytes?: number;
  /** From the writer: why the last round failed. */
  readonly problem?: string;
};
