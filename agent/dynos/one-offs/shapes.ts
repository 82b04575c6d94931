import { z } from 'zod';

const cells = z.int().min(1).max(10_000);

/** Terminal settings in `one-off` and `exec` requests between peers. */
export const ttyShape = z.object({ columns: cells, rows: cells, term: z.string().max(100) }).nullable();
