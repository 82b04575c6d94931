import type { AddonId } from '../../../../src/ids.ts';
import type { AddressHere } from '../address-here.ts';
import type { ServerDyno } from '../server-dyno.ts';

/** The only login that an add-on may have on a server. With `later` and `unknown`, its logins stay as they are. */
export type Wanted = URL | 'none' | 'later' | 'unknown';

export type Mending = {
  /** The administrator's. */
  readonly url: string;
  readonly here: AddressHere;
  readonly dyno: ServerDyno;
  /** Asked just before each change, because a rotation may begin at any time. */
  readonly wanted: (addon: AddonId) => Wanted;
  readonly signal: AbortSignal;
};
