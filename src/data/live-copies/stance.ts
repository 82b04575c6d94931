import type { Roles } from '../../ledger/volumes/roles-types.ts';

/** What a voter's votes on a mirror mean for the volume's lease; see `src/data/live-copies/pledge.ts`. */
export type Stance = {
  readonly roles: Roles;
  /** This voter may have accepted another primary. That holds until the roles change. */
  readonly hasYielded?: true;
  /** The writer has chosen these roles, and has told nobody yet. */
  readonly isUntold?: true;
  /** The holder has won, and the writer's dynos have stopped. */
  readonly isFenced?: true;
};
