/*
 * A failover has a lease and a vote. A command has neither, so each one that overrules a host first says what this peer
 * knows of that host. The agent decides here, and the CLI and the dashboard only show the result.
 */
import { cutOffText, CUT_OFF_ADVICE, mustBeOff, TWO_WRITERS } from '../../lib/text/silent-host.ts';
import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver, mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { volumesAt } from '../../ledger/volumes/volumes-at.ts';
import { listed } from '../../monitoring/problems/kinds/shared.ts';
import { allVolumes } from './obstacles.ts';
import type { SignsOfLife } from '../../interfaces/old-hosts.ts';

/** `host` is the one that is overruled. With `alone`, it has the live copy of a volume that goes on without a lease. */
export type Overruling = { readonly tag: 'takeover' | 'removal' | 'alone'; readonly host: PeerId };

export type TakeoverEvidence = {
  readonly warnings: readonly string[];
  /** Applies unless the user forces the command. It does not depend on the router's answer. */
  readonly refusal: PlatformError | null;
};

type Verdicts = readonly Pick<PeerStatus, 'peer' | 'verdict'>[];

export const START_AGENT = 'Start its agent with `sudo systemctl restart kith` there, which loses nothing';

/** @param peers all members, including this one */
export function takeoverEvidence(
  view: View,
  peers: Verdicts,
  step: Overruling,
  look?: SignsOfLife,
): TakeoverEvidence {
  if (answers(peers, step.host)) return { warnings: [], refusal: null };
  const cutOff = cutOffText(peers.map(({ verdict }) => verdict));
  const ofHost = hostWarning(view, step, look);
  if (cutOff === null) return { warnings: [ofHost], refusal: null };
  const risk = `${cutOff}. If the others still run, this command splits the cluster, and the writes of one side will be set aside`;
  return {
    warnings: [risk, ofHost],
    refusal: refusalOf(view, step, cutOff),
  };
}

/** Whom the end of a volume's automatic failover overrules. Null if the copy cannot take over unnoticed. */
export function runningAlone(peers: Verdicts, volume: Volume): Overruling | null {
  const [host, roles] = [mirrorOf(volume)?.peer, volume.mirror?.roles];
  if (!failsOver(volume) || roles == null) return null;
  // The copy has won the vote, and may run already.
  if (roles.primary.copy !== volume.place.copy) return { tag: 'alone', host: roles.primary.peer };
  if (host === undefined || !roles.isInSync) return null;
  const isAlone = answers(peers, writerOf(volume)) && !answers(peers, host) && !answers(peers, roles.witness);
  return isAlone ? { tag: 'alone', host } : null;
}

/** Null unless the host's router answers. */
export function stillOnText(view: View, host: PeerId, look: SignsOfLife | undefined): string | null {
  if (look?.isOn !== true) return null;
  const apps = look.apps.flatMap((id) => view.apps.get(id)?.name ?? []).sort();
  const running = apps.length > 0 ? `. It still runs ${listed(apps)}` : '';
  return `"${nameOf(view, host)}" is on, and only its agent is silent${running}`;
}

function hostWarning(view: View, { tag, host }: Overruling, look: SignsOfLife | undefined): string {
  const name = `"${nameOf(view, host)}"`;
  if (tag === 'alone')
    return `Without automatic failover, the app runs on alone. Make sure that ${name} is really off: otherwise its live copy takes over too, and the writes of the two are never merged`;
  const stillOn = stillOnText(view, host, look);
  if (stillOn === null) return mustBeOff(name);
  const known = view.members.get(host)?.state === 'member' ? `${stillOn}. ${START_AGENT}` : stillOn;
  const hasData = allVolumes(view).some(({ volume }) => writerOf(volume) === host);
  if (tag === 'takeover' && !hasData && look?.obeys === true) return known;
  const stopped = tag === 'removal' ? 'stops all its apps' : 'first stops the apps that use this data there';
  const moves =
    tag === 'takeover' && view.addresses.size > 0
      ? '. Floating addresses then leave that host, so apps that stay there answer only at its own address'
      : '';
  const next =
    look?.obeys === true
      ? `If you go on, Kith ${stopped}${moves}`
      : `Its router takes no order to stop apps, perhaps because its version of Kith is too old. So switch it off before you go on. Otherwise ${TWO_WRITERS}`;
  return `${known}. ${next}`;
}

function refusalOf(view: View, { tag, host }: Overruling, cutOff: string): PlatformError {
  const name = nameOf(view, host);
  const verb = { takeover: 'take over from', removal: 'remove', alone: 'go on without' }[tag];
  // The flag of `peers:remove` would also give up the volumes.
  const force =
    tag === 'removal' && volumesAt(view, host).length > 0
      ? `run \`kith peers:replace ${name} --force\``
      : 'repeat the command with --force';
  return new PlatformError('conflict', `Cannot ${verb} "${name}". ${cutOff}`, {
    hint: `${CUT_OFF_ADVICE}. If you have seen that the silent hosts are off, ${force}`,
  });
}

function answers(peers: Verdicts, host: PeerId | null): boolean {
  return peers.some(({ peer, verdict }) => peer === host && verdict === 'alive');
}

function nameOf({ members }: View, host: PeerId): string {
  return members.get(host)?.name ?? host;
}
