import { entry, type CommandGroup } from './entry.ts';

export const hosts: CommandGroup = {
  title: 'Hosts',
  commands: {
    agent: entry('run the agent on this host', () => import('../commands/agent.ts')),
    'service:install': entry(
      'install the agent as a service on this host',
      () => import('../commands/service-install.ts'),
    ),
    'service:remove': entry(
      'remove the service from this host',
      () => import('../commands/service-remove.ts'),
    ),
    cluster: entry('show the cluster', () => import('../commands/cluster.ts')),
    'cluster:set': entry(
      "change the cluster's ports and safeguards",
      () => import('../commands/cluster-set.ts'),
    ),
    invite: entry('create an invite token for a new host', () => import('../commands/invite.ts')),
    join: entry('join a cluster with an invite token', () => import('../commands/join.ts')),
    peers: entry('list the peers in the cluster', () => import('../commands/peers.ts')),
    'peers:add': entry('install and join another host over SSH', () => import('../commands/peers-add.ts')),
    'peers:info': entry('show a peer', () => import('../commands/peers-info.ts')),
    'peers:drain': entry('move all dynos off a peer', () => import('../commands/peers-drain.ts')),
    'peers:collect': entry('free disk space on a peer', () => import('../commands/peers-collect.ts')),
    'peers:replace': entry(
      "recover a dead peer's data, then remove it",
      () => import('../commands/peers-replace.ts'),
    ),
    'peers:remove': entry('permanently remove a peer', () => import('../commands/peers-remove.ts')),
    addresses: entry('list floating addresses and their holders', () => import('../commands/addresses.ts')),
    'addresses:add': entry(
      'add an address that survives a host',
      () => import('../commands/addresses-add.ts'),
    ),
    'addresses:remove': entry('remove a floating address', () => import('../commands/addresses-remove.ts')),
    folders: entry('list host folders and where they are mounted', () => import('../commands/folders.ts')),
    'folders:add': entry(
      'name a folder of some hosts, such as a NAS',
      () => import('../commands/folders-add.ts'),
    ),
    'folders:remove': entry('forget a host folder', () => import('../commands/folders-remove.ts')),
    upgrade: entry('upgrade Kith on all hosts, one at a time', () => import('../commands/upgrade.ts')),
    'upgrade:status': entry(
      'show the version and upgrade progress of each host',
      () => import('../commands/upgrade-status.ts'),
    ),
    'upgrade:retry': entry('try the last upgrade again', () => import('../commands/upgrade-retry.ts')),
    'upgrade:set': entry(
      'pin the key that must have signed packages',
      () => import('../commands/upgrade-set.ts'),
    ),
    'upgrade:unset': entry('accept unsigned packages again', () => import('../commands/upgrade-unset.ts')),
    'upgrade:cancel': entry('stop upgrading further hosts', () => import('../commands/upgrade-cancel.ts')),
    stack: entry('show the stack image that containers run on', () => import('../commands/stack.ts')),
    'stack:build': entry(
      'build the stack, and move dynos into containers',
      () => import('../commands/stack-build.ts'),
    ),
    'stack:cancel': entry('stop building the stack', () => import('../commands/stack-cancel.ts')),
    'stack:import': entry(
      'import a stack image into the cluster',
      () => import('../commands/stack-import.ts'),
    ),
    'stack:set': entry('set the stack that an app is built on', () => import('../commands/stack-set.ts')),
    networks: entry('list private networks allowed in user URLs', () => import('../commands/networks.ts')),
    'networks:allow': entry(
      'allow user URLs to reach a private network',
      () => import('../commands/networks-allow.ts'),
    ),
    'networks:refuse': entry(
      'stop user URLs from reaching a private network',
      () => import('../commands/networks-refuse.ts'),
    ),
    dashboard: entry('open the dashboard in a browser', () => import('../commands/dashboard.ts')),
    doctor: entry('check the cluster for problems', () => import('../commands/doctor.ts')),
  },
};
