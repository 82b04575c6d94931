/* What the installer has found on its host, and what the user should do about it. */
import { existsSync } from 'node:fs';
import type { ClusterResource } from '../../../../../src/api/hosts/cluster.ts';
import { listPorts } from '../../../../../src/ledger/web-ports/web-port-types.ts';
import type { Screen } from '../../../print/screen.ts';
import { hasProgram } from '../program.ts';
import type { Settings } from '../settings.ts';
import { closingFirewalls, openingStep, readFirewallFacts, type FirewallFacts } from './host-firewall.ts';
import type { HostPlace } from '../../../../../outside/host-place.ts';

export type Finding = {
  readonly id: 'no_docker' | 'docker_snap' | 'public_address' | 'provider_nat' | 'firewall';
  readonly message: string;
  readonly steps: readonly string[];
};

export type HostFacts = {
  readonly place: HostPlace;
  readonly docker: 'absent' | 'snap' | 'present';
  readonly hasApt: boolean;
  readonly firewall: FirewallFacts;
};

type Cluster = Pick<ClusterResource, 'home' | 'public_api' | 'web_ports' | 'members'> & {
  /** Another cluster may connect to the API's port, even if the API is private. */
  readonly isSite?: boolean;
};

const AGAIN = 'sudo kith service:install';
const ROUTER_PORT_ABOVE = 1_000;

/** The settings of a new host that its place calls for. Other people share a provider's networks. */
export function settingsFor(place: HostPlace, given: Settings): Settings {
  return place.tag === 'home' || given['home'] === 'auto' ? {} : { home: 'none', 'public-api': 'off' };
}

export async function readHostFacts(place: HostPlace): Promise<HostFacts> {
  // The snap's programs are in /snap/bin, and its Engine is not among them.
  const hasEngine = await hasProgram('dockerd');
  const isSnap = !hasEngine && existsSync('/snap/docker/current');
  return {
    place,
    docker: isSnap ? 'snap' : hasEngine || existsSync('/run/docker.sock') ? 'present' : 'absent',
    hasApt: await hasProgram('apt-get'),
    firewall: await readFirewallFacts(),
  };
}

/** @param settings all saved settings of the host */
export function listFindings(facts: HostFacts, cluster: Cluster, settings: Settings): readonly Finding[] {
  const ports = wantedPorts(facts.place, cluster, settings);
  return [
    ...placeFindings(facts.place, cluster, settings, ports),
    ...(settings['runtime'] === 'process' ? [] : dockerFindings(facts)),
    ...closingFirewalls(facts.firewall, ports).map((firewall): Finding => ({
      id: 'firewall',
      message: `This host's firewall (${firewall.name}) is on, and has no rule for TCP ${listed(firewall.closed)}`,
      steps: [openingStep(firewall)],
    })),
  ];
}

export function printFindings(screen: Screen, findings: readonly Finding[]): void {
  for (const { message, steps } of findings) screen.lines(['', message, ...steps.map((step) => `  ${step}`)]);
}

/** At home, more hosts usually follow. A rented server opens only what it uses now. */
function wantedPorts(place: HostPlace, cluster: Cluster, settings: Settings): readonly number[] {
  const isAtHome = place.tag === 'home';
  const web = settings['web-ports'] === 'off' ? [] : listPorts(cluster.web_ports ?? null);
  const own = [settings['http'] ?? 8001, settings['https'] ?? []].flat().map(Number);
  const mesh = Number(settings['mesh'] ?? 6001);
  const isApiUsed =
    cluster.isSite === true || cluster.public_api !== false || (cluster.home ?? []).length > 0;
  return [
    ...web,
    ...(isAtHome || web.length === 0 ? own : []),
    ...(isApiUsed ? [Number(settings['api'] ?? 5001)] : []),
    ...(isAtHome || cluster.members.length > 1 ? [mesh, mesh + ROUTER_PORT_ABOVE] : []),
  ].toSorted((a, b) => a - b);
}

function placeFindings(
  place: HostPlace,
  { home, public_api: isApiPublic }: Cluster,
  settings: Settings,
  ports: readonly number[],
): readonly Finding[] {
  if (place.tag === 'home' || settings['home'] === 'auto') return [];
  const privacy =
    home == null
      ? [
          "Its provider's network does not count as home, but everyone can reach its dashboard",
          `To make that private, run: ${AGAIN} --home none --public-api off`,
          `If this host is at home, run: ${AGAIN} --home auto`,
        ]
      : [
          `${isApiPublic === false ? 'The dashboard, the API and your apps are' : 'Your apps are'} private. An app becomes public when you add a domain`,
          `If this host is at home, run: ${AGAIN} --home auto --public-api on && kith cluster:set local-names=on`,
        ];
  if (place.tag === 'public')
    return [
      { id: 'public_address', message: `This host has the public address ${place.address}`, steps: privacy },
    ];
  const steps =
    place.provider === null
      ? [
          'Visitors from the internet need a port that the provider forwards, or an entrance: kith help sites:add',
        ]
      : [
          `Use the public address from the provider's console in DNS, and open TCP ${listed(ports)} in its firewall`,
        ];
  if (settings['advertise'] === undefined)
    steps.push(`Before you add a host elsewhere, run: ${AGAIN} --advertise PUBLIC_ADDRESS,auto`);
  const message = `This host is behind the NAT of ${place.provider ?? 'its provider'}, so the internet cannot reach its address ${place.address}`;
  return [{ id: 'provider_nat', message, steps: [...steps, ...privacy] }];
}

function dockerFindings({ docker, hasApt }: HostFacts): readonly Finding[] {
  if (docker === 'present') return [];
  const install = hasApt ? `sudo apt install docker.io && ${AGAIN}` : `install Docker Engine, then ${AGAIN}`;
  if (docker === 'snap')
    return [
      {
        id: 'docker_snap',
        message: "Docker is installed as a snap, which cannot start Kith's containers",
        steps: [
          'Remove it, which also deletes its containers and volumes: sudo snap remove docker',
          `Then run: ${install}`,
        ],
      },
    ];
  return [
    {
      id: 'no_docker',
      message:
        'Docker is not installed, so apps run as processes, and images and the catalogue are not available',
      steps: [`To get them, run: ${install}`],
    },
  ];
}

function listed(ports: readonly number[]): string {
  return `${ports.length === 1 ? 'port' : 'ports'} ${new Intl.ListFormat('en-GB').format(ports.map(String))}`;
}
