import { z } from 'zod';

/** Where an app's files are in its repository. All paths start at the repository's root. */
export type Layout = {
  readonly folder: string | null;
  /** What the build sees. Null decides by the app's files. */
  readonly context: 'root' | 'folder' | null;
  readonly dockerfile: string | null;
  readonly procfile: string | null;
  /** Further paths whose changes deploy the app, as in `.dockerignore`. */
  readonly watch: readonly string[];
};

export const NO_LAYOUT: Layout = { folder: null, context: null, dockerfile: null, procfile: null, watch: [] };

const path = z.string().max(500);
export const layoutFields = z.object({
  folder: path.nullable(),
  context: z.enum(['root', 'folder']).nullable(),
  dockerfile: path.nullable(),
  procfile: path.nullable(),
  watch: z.array(path).max(50),
});
