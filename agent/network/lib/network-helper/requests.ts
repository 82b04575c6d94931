/*
 * What an agent may ask of the network helper (agent/network/network-helper/main.ts), as JSON lines. A request states a wish in
 * addresses and numbers. It never names a program, a file or a rule.
 *
 * To add a request: give it a schema in `REQUESTS`, a result in `Results`, and a handler in the helper's main.ts.
 * `kith upgrade` does not replace the helper, so only add optional fields. The helper rejects fields that it does not know.
 */
import { z } from 'zod';
import { PORT_NUMBER_MAX, PORT_NUMBER_MIN } from '../../../../src/ledger/internal-ports/port-types.ts';
import { SHORTCUTS_MAX } from '../../../../src/network/routing/ports/shortcuts.ts';
import { FORWARDS_MAX } from '../../../../src/network/routing/published/forwards.ts';

/** Without a zone, so it is safe as a word of a command. */
export const IP_ADDRESS = z.union([z.ipv4(), z.ipv6().regex(/^[\da-f:]+$/)]);
export const PORT = z.int().min(1).max(65_535);
const ADDRESSES_MAX = 256;
export const STANDBYS_MAX = 8;
/** How long the kernel follows a `forward` request that is not repeated. */
export const LEASE_SECONDS = 30;

const RANGE = { protocol: z.enum(['tcp', 'udp']), first: PORT, count: PORT };
const FORWARD = z
  .strictObject({ ...RANGE, address: IP_ADDRESS, to: IP_ADDRESS, toFirst: PORT, from: z.cidrv4().optional() })
  .refine(
    ({ first, toFirst, count }) => Math.max(first, toFirst) + count <= 65_536,
    'must end at 65535 or below',
  )
  .refine(({ address, to }) => address.includes(':') === to.includes(':'), 'must not mix IPv4 and IPv6');
const OPENING = z
  .strictObject({ ...RANGE, address: IP_ADDRESS.nullable() })
  .refine(({ first, count }) => first + count <= 65_536, 'must end at 65535 or below');
const SHORTCUT = z.strictObject({
  address: z.ipv4(),
  port: z.int().min(PORT_NUMBER_MIN).max(PORT_NUMBER_MAX),
  to: z.ipv4(),
  toPort: PORT,
  isOpen: z.boolean(),
  except: z.array(z.ipv4()).min(1).max(65_536).readonly().optional(),
});

export const REQUESTS = {
  /** Whether the network that contains the address answers this host. */
  reaches: z.strictObject({ address: IP_ADDRESS }),
  isAnswered: z.strictObject({ address: IP_ADDRESS }),
  hold: z.strictObject({
    addresses: z
      .array(z.strictObject({ address: IP_ADDRESS, formerHolder: z.array(IP_ADDRESS).max(ADDRESSES_MAX) }))
      .max(ADDRESSES_MAX),
    /** The addresses are held while this port answers HTTP on loopback. */
    routerPort: PORT,
  }),
  held: z.strictObject({}),
  announce: z.strictObject({ address: IP_ADDRESS }),
  /** Where the agents listen that could take a held address. */
  standbys: z.strictObject({
    address: IP_ADDRESS,
    standbys: z.array(z.strictObject({ host: IP_ADDRESS, port: PORT })).max(STANDBYS_MAX),
  }),
  /** From the router: give up each address now if a standby is up, or if the live host `heir` is in its network. */
  agentAway: z.strictObject({ heir: IP_ADDRESS }),
  /** Replaces the rules for published ports and databases. They lapse unless the request is repeated. */
  forward: z.strictObject({
    forwards: z.array(FORWARD).max(FORWARDS_MAX),
    openings: z.array(OPENING).max(FORWARDS_MAX),
    /** Absent means none. */
    shortcuts: z.array(SHORTCUT).max(SHORTCUTS_MAX).optional(),
  }),
  /** Replaces the ports that answer only the host itself. */
  close: z.strictObject({ ports: z.array(PORT).max(65_535) }),
  /** Lets a root agent replace an older helper that it started. */
  exit: z.strictObject({}),
} as const;

/** A result of `forward`. A helper can be older than its agent, so this value must not be reworded. */
export const DOCKER_DROPS_FORWARDS = "Docker's nftables backend drops packets that are forwarded to a dyno";

export type Results = {
  readonly reaches: boolean;
  readonly isAnswered: boolean;
  readonly hold: readonly string[];
  readonly held: readonly string[];
  readonly announce: null;
  readonly standbys: null;
  readonly agentAway: null;
  /** Why some forwards are missing. */
  readonly forward: string | null;
  readonly close: null;
  readonly exit: never;
};

export type RequestName = keyof typeof REQUESTS;
export type RequestBody<Name extends RequestName> = z.infer<(typeof REQUESTS)[Name]>;
export type Handlers = {
  readonly [Name in RequestName]: (body: RequestBody<Name>) => Promise<Results[Name]>;
};

export const ENVELOPE = z.strictObject({ n: z.int(), name: z.string().max(100), body: z.unknown() });

export type HelperMessage =
  | { readonly t: 'result'; readonly n: number; readonly result: unknown }
  /** `isUnknown`: this helper does not know the request or one of its fields. */
  | { readonly t: 'failed'; readonly n: number; readonly message: string; readonly isUnknown: boolean }
  /** Addresses were dropped without a request. */
  | { readonly t: 'dropped'; readonly held: readonly string[] };
