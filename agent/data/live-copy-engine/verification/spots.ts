/** A chunk of a node. */
export type Spot = { readonly id: number; readonly chunk: number };

/** In place of a chunk's number: the name is missing or extra, or has another kind or size. */
export const MISFIT = -1;
/** In place of a chunk's number: the disk cannot read the inode or the folder. */
export const UNREADABLE = -2;

/** A walk goes from the highest id down, so that it ends although files are added. */
export const WALK_START: Spot = { id: Number.MAX_SAFE_INTEGER, chunk: 0 };
export const LIST_START: Spot = { id: 0, chunk: 0 };
