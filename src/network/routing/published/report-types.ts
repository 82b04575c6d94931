import type { PortRange } from '../../../ledger/published-ports/published-types.ts';

/** Ports of a range that the router cannot listen on. `code` is the system's, such as `EADDRINUSE`. */
export type BindFailure = {
  readonly address: string;
  readonly code: string;
  readonly numbers: readonly number[];
};

export type RangeReport = PortRange & {
  /** The addresses on which the router listens on every port of the range. */
  readonly open: readonly string[];
  readonly failures: readonly BindFailure[];
  /** Where the router listens instead of a taken port of an app's own address. Only a forward leads clients there. */
  readonly detours: readonly { readonly address: string; readonly number: number; readonly port: number }[];
};

/** What a router has made of `RouteTable.published`, by the same keys. A range appears once every port was tried. */
export type PublishedReport = {
  readonly ranges: Readonly<Record<string, RangeReport>>;
};
