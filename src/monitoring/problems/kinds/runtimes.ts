import { EXPECTED_MS, HOST_ALARM } from '../alarm-rules.ts';
import { DISK_FAULTS } from './shared.ts';
import type { Description, Given, Kinds } from '../problem-types.ts';
import { stateText } from '../../../lib/reports/folder-state-text.ts';

type Runtime = Given<'host' | 'message' | 'hint', { canBuild: boolean }>;
/** `isWithheld`: the kernel has the controller, but the agent may not use it. */
type Lack = Given<
  'host',
  { runtime: 'docker' | 'process'; controller: LimitController; isWithheld: boolean }
>;
export type LimitController = 'memory' | 'pids' | 'cpu';
type FirewallBlocksDynos = Given<'host' | 'ports' | 'steps', { blocksInternal: boolean }>;
type NetworkOverlap = Given<'host' | 'name' | 'range' | 'route', { hasFreeRange: boolean }>;
type FolderUnavailable = Given<'host' | 'name' | 'state', { isReadyElsewhere: boolean }>;

const EFFECTS = {
  docker: {
    memory: 'Docker cannot limit memory, so one dyno can use up all of it',
    pids: 'Docker cannot limit the number of processes',
    cpu: 'one busy dyno can slow down all others',
  },
  process: {
    memory: 'Kith only polls their memory, so a sudden spike can use up all of it',
    pids: 'at most an rlimit bounds their number of processes',
    cpu: 'one busy dyno can slow down all others',
  },
} as const;

export const RUNTIME_KINDS = {
  runtime_down: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    explainedBy: [...DISK_FAULTS, 'stack_failed', 'docker_unfit'],
    describe: ({ host, why, lacks }: Given<'host' | 'why', { lacks: 'stack' | 'keeper' | 'engine' }>) => ({
      about: [host],
      what: `Host "${host}" cannot start dynos`,
      // A first start imports the stack, which takes minutes on an SD card.
      ...(lacks === 'stack' && { holdMs: EXPECTED_MS }),
      why,
      hint:
        lacks === 'stack'
          ? 'See `kith stack`'
          : `${lacks === 'keeper' ? 'End or resume the keeper process' : 'Check the Docker Engine'} on that host. Dynos restart automatically when it recovers`,
    }),
  },
  stack_pending: { subject: 'host', severity: 'info', describe: runtimeText },
  stack_failed: {
    subject: 'host',
    severity: 'warning',
    alarm: { event: 'work.failed', holdMs: 0 },
    explainedBy: DISK_FAULTS,
    describe: runtimeText,
  },
  docker_unused: { subject: 'host', severity: 'info', describe: runtimeText },
  docker_unfit: { subject: 'host', severity: 'warning', alarm: HOST_ALARM, describe: runtimeText },
  no_memory_limits: { subject: 'host', severity: 'warning', describe: lackText },
  no_process_limits: { subject: 'host', severity: 'warning', describe: lackText },
  no_cpu_limits: { subject: 'host', severity: 'info', describe: lackText },
  no_sandbox: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, steps }: Given<'host' | 'steps'>) => ({
      what: `Dynos on "${host}" can see other processes on the host`,
      why: 'bubblewrap does not work there',
      hint: steps,
    }),
  },
  firewall_rules_missing: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    describe: ({ host, failure, hasNameClash }: Given<'host' | 'failure', { hasNameClash: boolean }>) => ({
      about: [host],
      what: `Dynos on "${host}" may not be isolated`,
      why: `Kith cannot restore its firewall rules. ${failure}`,
      hint: hasNameClash
        ? `On "${host}", rename the tables "ip filter" and "ip nat" in /etc/nftables.conf, because iptables needs these names. Then run: sudo systemctl restart nftables docker`
        : `On "${host}", install iptables and run: sudo modprobe br_netfilter && sudo sysctl -w net.bridge.bridge-nf-call-iptables=1 net.bridge.bridge-nf-call-ip6tables=1`,
    }),
  },
  firewall_blocks_dynos: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    explainedBy: ['firewall_rules_missing'],
    describe: ({ host, ports, steps, blocksInternal }: FirewallBlocksDynos) => ({
      about: [host],
      ...(blocksInternal && { severity: 'error' }),
      what: `Dynos on "${host}" cannot reach ${ports}`,
      hint: `On "${host}", ${steps}`,
    }),
  },
  docker_rules_missing: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    describe: ({ host }: Given<'host'>) => ({
      about: [host],
      what: `Dynos and builds on "${host}" cannot reach the internet`,
      why: "Docker's firewall rules are gone",
      hint: `On "${host}", run: sudo systemctl restart docker. This restarts its dynos. If /etc/nftables.conf has "flush ruleset", make it flush only its own tables`,
    }),
  },
  firewall_blocks_outbound: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    describe: ({ host, bridge, steps }: Given<'host' | 'bridge' | 'steps'>) => ({
      about: [host],
      what: `Dynos and builds on "${host}" cannot reach the internet`,
      why: `the firewall forwards nothing from ${bridge}`,
      hint: `On "${host}", run: ${steps}`,
    }),
  },
  firewall_blocks_bridge: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, bridge, steps }: Given<'host' | 'bridge' | 'steps'>) => ({
      what: `Virtual machines on the bridge ${bridge} of "${host}" may be cut off`,
      why: "Docker sends all bridged traffic through the host's firewall to isolate dynos",
      hint: `On "${host}", run: ${steps}. Then add the same to the firewall's saved rules`,
    }),
  },
  firewall_not_checked: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host }: Given<'host'>) => ({
      about: [host],
      what: `Host "${host}" cannot check its firewall, so it would not restore removed rules`,
      hint: `Search the agent's log there for "could not check the firewall"`,
    }),
  },
  dyno_network_broken: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    describe: ({ host, name, reason }: Given<'host' | 'name' | 'reason'>) => ({
      about: [host],
      what: `Host "${host}" cannot rebuild its Docker network "${name}", so no dyno or build can start there`,
      why: reason,
      hint: `Kith keeps trying. On "${host}", remove any network of yours that is in the way, which \`docker network ls\` shows. Otherwise run: sudo systemctl restart docker`,
    }),
  },
  dyno_network_overlaps: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, name, range, route, hasFreeRange }: NetworkOverlap) => ({
      about: [host],
      what: `The dynos' network ${range} on "${host}" overlaps the route to ${route}`,
      why: 'the host cannot reach the same address in both',
      hint: `${hasFreeRange ? '' : 'Name a free range as "default-address-pools" in /etc/docker/daemon.json, and restart Docker. '}To get another range, run on "${host}": sudo systemctl stop kith && sudo docker network rm ${name}; sudo systemctl start kith. This restarts its dynos`,
    }),
  },
  dyno_packets_too_large: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, mtu }: Given<'host', { mtu: number }>) => ({
      what: `Downloads may hang in dynos and builds on "${host}"`,
      why: `one of its networks has an MTU of ${mtu}, and its firewall refuses the rule that fits their packets to it`,
      hint: `On "${host}", run: sudo modprobe -a xt_TCPMSS iptable_mangle. Then run \`kith doctor\` again`,
    }),
  },
  folder_unavailable: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    describe: ({ host, name, state, isReadyElsewhere }: FolderUnavailable) => ({
      about: [name, host],
      ...(isReadyElsewhere && { severity: 'warning' }),
      what: `The folder "${name}" ${stateText(state)} on "${host}", so its dynos cannot run there`,
      hint:
        state === 'unfilled'
          ? `\`kith folders\` shows a running restore, or the id for \`kith backups:restore ID --folder ${name}\`. Or give the files up with \`kith folders:add ${name} --no-backup\``
          : `Check its disk or server. If it has moved, run \`kith folders:add ${name} PATH --peer ${host}\``,
    }),
  },
} as const satisfies Kinds;

/** `kith stack` shows the same sentences for every host, so `hostRuntimes` words them. */
function runtimeText({ host, message, hint, canBuild }: Runtime): Description {
  return { about: [host], what: message, hint, ...(canBuild && { remedy: { type: 'build_stack' } }) };
}

function lackText({ host, runtime, controller, isWithheld }: Lack): Description {
  return {
    what: `Dynos on "${host}" lack the ${controller} cgroup controller`,
    why: EFFECTS[runtime][controller],
    hint: isWithheld
      ? `Have systemd delegate it to the agent, or run \`sudo kith service:install\` on "${host}"`
      : kernelHint(host, controller),
  };
}

/** Raspberry Pi OS boots with `cgroup_disable=memory`, and the later setting wins: https://github.com/raspberrypi/linux/issues/6980 */
function kernelHint(host: string, controller: LimitController): string {
  const general = `look for "cgroup_disable" in /proc/cmdline, or use a kernel that has the controller`;
  return controller === 'memory'
    ? `On a Raspberry Pi, add "cgroup_enable=memory" to the end of the line in /boot/firmware/cmdline.txt (before Debian 12: /boot/cmdline.txt) on "${host}", and reboot it. Elsewhere, ${general}`
    : `On "${host}", ${general}`;
}
