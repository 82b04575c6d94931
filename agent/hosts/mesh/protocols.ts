/*
 * Kith's protocols on a libp2p connection. All use frames with credit-based flow control (flow.ts).
 *
 * - control: one long-lived stream per pair of peers (control.ts). It carries the messages of
 *   src/peer/messages.ts as deterministic CBOR.
 * - service: byte streams to named services (services.ts). A service is a session that starts with one JSON
 *   line each way (such as `exec`; agent/lib/peer-service/service.ts), a stream (such as `blob` or `logs`), or one
 *   request and response (such as `drain` or `volume`).
 * - join: admits a new peer that has an invite (join.ts, gate.ts).
 * - standing: exchanges signed membership ops after a member rejects a link (standing.ts).
 *   src/ledger/cluster/standing.ts decides what they prove.
 */

/** The number is the wire format version. Only `join` and `standing` are open to strangers. */
export const PROTOCOL = {
  control: '/kith/ctl/1',
  service: '/kith/svc/1',
  join: '/kith/join/1',
  standing: '/kith/standing/1',
} as const;

/** Maximum streams per protocol and connection. libp2p's defaults (32 in, 64 out) are far too low for a router. */
export const STREAMS_MAX = 8192;

/** Timeout for a new connection to get a control stream, and for a service stream to be accepted. */
export const SETUP_MS = 15_000;
