/* Reads the last lines that `scripts/stack` has printed in a container. */
import type { PackageList } from '../../ledger/cluster/cluster-types.ts';
import { plainLine } from '../../lib/text/plain-text.ts';

/** Each change of progress is sent to all peers. */
const PERCENT_STEP = 5;
const PACKED_STEP_MB = 100;
const USUAL_MB = 1_500;
/** The list stays in the ledger. */
const PACKAGES_MAX = 60;
const PACKAGE_CHARS_MAX = 120;
const CAUSE_CHARS_MAX = 160;
/** SIGKILL, SIGTERM, and what Docker reports after a power cut. */
const INTERRUPTED = new Set([137, 143, 255]);

export function buildProgress(output: string): string | null {
  // The lines of APT::Status-Fd. A package's name may include its architecture.
  const last = [...output.matchAll(/^(dl|pm)status:\S+?:(\d+)(?:\.\d+)?:/gm)].at(-1);
  if (last === undefined) return null;
  const percent = Math.floor(Number(last[2]) / PERCENT_STEP) * PERCENT_STEP;
  return `${last[1] === 'dl' ? 'downloading' : 'installing'} packages, ${percent}%`;
}

/** Docker does not say how large an export will be. */
export function packProgress(bytes: number): string {
  const mb = Math.floor(bytes / 1e6 / PACKED_STEP_MB) * PACKED_STEP_MB;
  return `packing the image, ${mb} MB${mb < USUAL_MB ? ` of about ${USUAL_MB}` : ''}`;
}

export function buildFailure(output: string, status: number): string {
  if (/No space left|enough free space/i.test(output)) return "Docker's disk is full";
  if (INTERRUPTED.has(status))
    return `it was interrupted, probably by a restart of the host or Docker (status ${status})`;
  const step = /Cannot build the stack: (.+)/.exec(output)?.[1] ?? `the build ended with status ${status}`;
  const cause = /^E: (.+)/m.exec(output)?.[1];
  return cause === undefined ? step : `${step} (${plainLine(cause, CAUSE_CHARS_MAX)})`;
}

export function listedPackages(output: string, which: 'Changed' | 'Held'): PackageList {
  const line = new RegExp(`^${which} packages:(.*)`, 'm').exec(output)?.[1];
  if (line === undefined) throw new Error('the update did not report its result');
  const all = (line.match(/\S+/g) ?? []).toSorted();
  return {
    count: all.length,
    first: all.slice(0, PACKAGES_MAX).map((each) => plainLine(each, PACKAGE_CHARS_MAX)),
  };
}
