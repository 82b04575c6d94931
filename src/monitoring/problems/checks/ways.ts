import { liveApps } from '../../../api/app.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { rangeText } from '../../../ledger/published-ports/port-range.ts';
import type { View } from '../../../ledger/view.ts';
import { describeBypass } from '../../../api/ways/describe-way.ts';
import { hostWays } from '../../../ledger/ways/host-ways.ts';
import { isSurprising, networkWays, type NetworkWay } from '../../../api/ways/network-ways.ts';
import { rootApps } from '../../../ledger/ways/root-apps.ts';
import { assertNever } from '../../../step.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** Ways past the rules of apps. */
export function bypassProblems(
  view: View,
  peers: readonly PeerStatus[],
  isAsked: (way: NetworkWay) => boolean = () => true,
): readonly Problem[] {
  return liveApps(view)
    .filter(({ routing, coupling }) => routing.size > 0 || coupling?.stage === 'review')
    .flatMap((app) =>
      networkWays(view, app, peers)
        .filter((way) => isSurprising(way) && isAsked(way))
        .flatMap((way) => bypassProblem(app, way) ?? []),
    );
}

/** Devices that equal root. */
export function privilegeProblems(view: View): readonly Problem[] {
  return liveApps(view)
    .filter(({ id }) => rootApps(view).has(id))
    .flatMap(deviceProblems);
}

function bypassProblem(app: App, way: NetworkWay): Problem | null {
  const found = {
    app: app.name,
    what: describeBypass(app, way, ({ name }) => `"${name}"`),
    isMinor: way.skips !== 'login',
  };
  switch (way.tag) {
    case 'internal_port':
      return problem('routing_rules_bypassed', { app: app.name });
    case 'published_port':
      if (way.isGuessed)
        return problem('way_past_rules', {
          ...found,
          step: `unpublish the port. If the pages have another port, name that with \`kith ps:set web port=NUMBER -a ${app.name}\``,
        });
      return problem('way_past_rules', {
        ...found,
        isMinor: found.isMinor || !way.isWebPort,
        step: `run \`kith ports:unpublish ${rangeText(way.port)} -a ${way.publisher.name}\``,
        remedy: {
          type: 'unpublish_port',
          app: way.publisher.name,
          protocol: way.port.protocol,
          port: way.port.first,
        },
      });
    case 'host_network':
      return problem('way_past_rules', {
        ...found,
        step: `close its ports in the host's firewall, or run \`kith ps:unset ${way.type} network -a ${app.name}\``,
      });
    case 'process_dynos':
      return problem('way_past_rules', {
        ...found,
        isMinor: true,
        step: "run `sudo kith service:install` there, so that Kith closes the dynos' ports",
      });
    // These admit only the apps and paths that an operator has named.
    case 'shared_network':
    case 'service_names':
    case 'exempt':
      return null;
    default:
      return assertNever(way);
  }
}

function deviceProblems(app: App): readonly Problem[] {
  const paths = hostWays(app).flatMap(({ access, equalsRoot }) =>
    equalsRoot && access.kind === 'device' ? access.path : [],
  );
  if (paths.length === 0) return [];
  return [
    problem('device_equals_root', {
      app: app.name,
      devices: [...new Set(paths)].join(', '),
    }),
  ];
}
