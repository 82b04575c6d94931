import type { View } from '../../ledger/view.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { EngineStack } from '../../interfaces/stack.ts';
import { archOfKey } from '../../stacks.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../time.ts';
import type { HostRuntime } from '../../deploys/stack/runtime-types.ts';

/** The stack images in the ledger, and the state of the responding peer's Docker Engine. */
export type StacksResource = {
  readonly stacks: readonly {
    readonly name: string;
    readonly arch: string;
    /** SHA-256 of its `.tar.zst`. */
    readonly blob: string;
    readonly bytes: number;
    readonly updated_at: string;
    /** Names of the live peers that have a copy. */
    readonly peers: readonly string[];
  }[];
  /** The stack of new apps, and the stacks that every host can run. Older agents omit both. */
  readonly default?: string;
  readonly on_all_hosts?: readonly string[];
  /** Older agents omit these three. */
  readonly hosts?: readonly HostRuntime[];
  /** The cluster has no image and no deployed app, and gives new apps the newest stack. */
  readonly is_new?: boolean;
  /** The stack to which an order would move apps that run as processes. */
  readonly moves_to?: string | null;
  /** The progress of the first stack, while new database servers wait for it. Older agents omit it. */
  readonly awaited?: string | null;
  readonly engine: {
    readonly answers: boolean;
    readonly image: string;
    readonly present: boolean;
    /** The blob that the image was imported from, if any. */
    readonly blob: string | null;
  };
};

export function stacksResource(view: View, peers: readonly PeerStatus[], local: EngineStack): StacksResource {
  const { engine: answers, image, present, blob } = local;
  return {
    stacks: [...view.stacks.values()]
      .sort((a, b) => (a.arch < b.arch ? -1 : 1))
      .map((stack) => ({
        name: stack.name,
        arch: archOfKey(stack.arch),
        blob: stack.blob,
        bytes: stack.bytes,
        updated_at: isoTime(stack.setAt),
        peers: peers
          .filter(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(stack.blob) === true)
          .map(({ peer }) => peerRef(view, peer).name)
          .sort(),
      })),
    engine: { answers, image, present, blob },
  };
}
