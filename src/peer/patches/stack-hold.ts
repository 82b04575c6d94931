import { PlatformError } from '../../errors.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { choicesOf, wayBack } from '../../ledger/cluster/stack-image.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { planOf } from '../../ledger/rollouts/rollouts.ts';
import type { View } from '../../ledger/view.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';
import { processHealth } from '../../monitoring/metrics/process-health.ts';
import { liveFacts } from '../../monitoring/problems/sight.ts';
import { liveDynos } from '../../lib/reports/live-dynos.ts';
import { archOfKey } from '../../stacks.ts';
import { appsBehind, type StackHoldResource } from '../../api/hosts/kith-stack.ts';

export function stackHoldResource(view: View, peers: readonly PeerStatus[], app: App): StackHoldResource {
  const held = choicesOf(view, app).filter(({ hold }) => hold?.isAsked === true);
  const left = peers.flatMap((peer) => {
    const choice = held.find(({ key }) => archOfKey(key) === peer.facts?.arch);
    // Dynos keep running while their agent restarts.
    const dynos = liveDynos(app, [peer.verdict === 'restarting' ? { ...peer, verdict: 'alive' } : peer]);
    return dynos.filter(
      (dyno) =>
        choice !== undefined && !isTestDyno(dyno) && (dyno.root ?? choice.wanted.id) !== choice.wanted.id,
    );
  });
  const lacking = processHealth(app, peers).filter(
    ({ type, wanted, up, dynos }) =>
      held.length > 0 &&
      up + dynos.filter(({ phase, hasEnded }) => phase !== 'up' && hasEnded).length < wanted &&
      !left.some((dyno) => dyno.type === type),
  );
  const names = [...left.map(({ type, index }) => `${type}.${index}`), ...lacking.map(({ type }) => type)];
  return {
    on_hold: held.length > 0,
    waits_for: [...new Set(names)].sort(),
    behind: appsBehind(view, peers, [app])[0] ?? null,
    has_sites: planOf(view, app.id).isOn,
  };
}

/** @throws PlatformError unless the app has a former image that its hosts can get */
export function mustHaveWayBack(view: View, peers: readonly PeerStatus[], app: App): void {
  const refusal = (why: string, hint: string): PlatformError =>
    new PlatformError('conflict', `Cannot put "${app.name}" back on its former stack: ${why}`, { hint });
  const rollback = `To undo a release, see \`kith releases -a ${app.name}\``;
  const slug = currentSlug(app);
  if (slug === null) throw refusal('it has no code yet', 'Deploy it first');
  if (slug.format === 'image')
    throw refusal('it runs a container image, which does not use the stack', rollback);
  const [hosts, dynos] = [liveFacts(peers), liveDynos(app, peers)];
  const choices = choicesOf(view, app).filter(({ key }) =>
    hosts.some(({ arch, runtime }) => runtime === 'docker' && arch === archOfKey(key)),
  );
  if (choices.length === 0 || (dynos.length > 0 && dynos.every(({ root }) => root === undefined)))
    throw refusal(
      "its dynos do not run on one of the cluster's stack images",
      "Without Docker, dynos use their host's packages. See `kith stack`",
    );
  const images = choices.flatMap((choice) => wayBack(choice) ?? []);
  if (images.length === 0) throw refusal('Kith knows of no earlier stack that it has run on', rollback);
  if (!images.every(({ id }) => hosts.some(({ blobs }) => blobs.includes(id))))
    throw refusal(
      'no host that is up has that image',
      'Start the hosts that `kith peers` shows as down, and try again',
    );
}
