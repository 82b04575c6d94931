import { anywhere, type Area } from '../area.ts';
import { clusterBodies } from './cluster-bodies.ts';
import type { ClusterBody, ClusterCommand } from './cluster-types.ts';
import { admitMember, foundCluster, raiseFormat, removeMember } from './decide-cluster.ts';
import { allowNetwork } from './decide-network.ts';
import { checkStack, orderStack, setStack } from './decide-stack.ts';
import { applyNetwork } from './fold-networks.ts';
import { applyCheck, applyStack } from './fold-stacks.ts';
import { writtenBy } from '../register.ts';

/** A no-op: `judgeMembers` handles membership ops before other ops are folded. */
const judgedBefore = () => ({});

export const clusterArea: Area<ClusterBody, ClusterCommand> = {
  bodies: clusterBodies,
  folds: {
    'cluster.found': judgedBefore,
    'cluster.format': (state, _op, { format }) => ({ format: Math.max(state.format, format) }),
    'member.admit': judgedBefore,
    'member.remove': judgedBefore,
    'stack.set': (state, op, body) => ({ stacks: applyStack(state.stacks, op, body) }),
    'stack.check': (state, op, body) => ({ stackChecks: applyCheck(state.stackChecks, op, body) }),
    'stack.order': (state, op, { order }) => ({ stackOrder: writtenBy(op, state.stackOrder, order) }),
    'network.allow': (state, op, body) => ({ networks: applyNetwork(state.networks, op, body) }),
  },
  commands: {
    'cluster.found': { home: anywhere, decide: foundCluster },
    'cluster.format': { home: anywhere, decide: raiseFormat },
    // Routed by invite, so that an invite admits only one host even if two present it to different peers.
    'member.admit': { home: ({ invite }) => invite, decide: admitMember },
    'member.remove': { home: anywhere, decide: removeMember },
    'stack.set': { home: anywhere, decide: setStack },
    'stack.check': { home: anywhere, decide: checkStack },
    'stack.order': { home: anywhere, decide: orderStack },
    'network.allow': { home: anywhere, decide: allowNetwork },
  },
};
