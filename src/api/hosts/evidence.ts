/** What a user must read before a takeover, a removal or a drain. */
export type EvidenceResource = {
  readonly warnings: readonly string[];
  /** This host sees no majority, and refuses the request unless it has `without_majority`. */
  readonly needs_force: boolean;
  /** Present if the router of the silent host answers. */
  readonly is_on?: true;
};

export const HOST_STEPS = ['takeover', 'removal', 'drain'] as const;
/** `alone` is the end of automatic failover. */
export const VOLUME_STEPS = ['takeover', 'alone'] as const;

export type EvidencePath =
  | `/kith/peers/${string}/evidence?step=${(typeof HOST_STEPS)[number]}`
  | `/kith/apps/${string}/volumes/${string}/evidence?step=${(typeof VOLUME_STEPS)[number]}`;

/** Not named `force`, because clients send that field with every switch of a server that is down. */
export type Consent = { readonly without_majority?: boolean | undefined };

export function consentOf(isForced: boolean): Consent {
  return isForced ? { without_majority: true } : {};
}
