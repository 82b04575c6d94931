import type { PeerId } from '../../../ids.ts';
import type { VoterWorld } from '../voting.ts';
import type { HomeWorld } from '../due-home.ts';

/** What a writer knows when it chooses the host of its mirror. */
export type HolderChoices = Pick<VoterWorld, 'hosts'> &
  HomeWorld & {
    /** A host that still has the files from before the latest move. */
    readonly previous: () => PeerId | null;
    /** The first of some tied volumes chooses the holder for all. Undefined for that one. */
    readonly tiedHolder: () => PeerId | null | undefined;
    /** Whether the peer last reported a complete mirror. */
    readonly isComplete: (peer: PeerId) => boolean;
  };
