import { z } from 'zod';
import type { PeerId } from '../../src/ids.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import { askPeer, type AskingMesh } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import type { PeerService } from '../lib/peer-service/service.ts';
import type { Examination, Focus, Problem } from '../../src/monitoring/problems/problem-types.ts';

/** Short because a user is waiting. Slower peers are omitted. */
const ANSWER_MS = 3_000;

const text = z.string().max(2_000);
/** The dashboard puts these into paths. */
const segment = text.regex(/^\w[\w.:-]*$/);
/** The remedies that a self-check gives. */
const remedyShape = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['rename_app', 'update_image', 'add_address']), app: segment }),
  z.object({ type: z.literal('create_addon'), app: segment, plan: text, prefix: text }),
  z.object({ type: z.literal('choose'), app: segment, what: z.enum(['backup', 'port']) }),
  z.object({ type: z.literal('run_backup'), schedule: segment }),
  z.object({ type: z.literal('test_channel'), channel: segment }),
]);
const clueShape = z
  .object({ app: segment, host: segment, since: text, until: text, process: text, grep: text })
  .partial();
const replyShape = z.object({
  time: z.number(),
  problems: z
    .array(
      z.object({
        id: text,
        severity: z.enum(['error', 'warning', 'info']),
        message: text,
        hint: text,
        about: text.exactOptional(),
        group: text.exactOptional(),
        involves: z.object({ hosts: z.array(text), app: text.optional() }).exactOptional(),
        hurts_visitors: z.literal(true).exactOptional(),
        clue: clueShape.optional().catch(undefined),
        what: text,
        why: text.nullable().exactOptional(),
        detail: text.nullable().exactOptional(),
        record: z
          .object({ fault: text.exactOptional(), reason: text.exactOptional(), hint: text.exactOptional() })
          .exactOptional(),
        // A newer agent's remedy must not hide its problem.
        remedy: remedyShape.optional().catch(undefined),
      }),
    )
    .max(100),
});

export const examineService: PeerService<
  Focus,
  { readonly time: number; readonly problems: readonly Problem[] }
> = {
  name: 'examine',
  request: z.object({ published: text.optional(), isRoutine: z.boolean().optional() }),
  reply: replyShape,
};

export type Examine = (focus: Focus) => Promise<readonly Problem[]>;

/** Lets other peers request this host's health checks. */
export function serveExaminations(mesh: Pick<Mesh, 'serve'>, examine: Examine): void {
  serve(mesh, examineService, async (focus) => {
    const problems = await examine(focus);
    return { time: Date.now(), problems };
  });
}

/** Runs health checks on all hosts. Omits peers that time out. */
export async function examineAll(
  mesh: Pick<Mesh, 'open' | 'nameOf' | 'self'>,
  others: readonly PeerId[],
  examine: Examine,
  focus: Focus = {},
): Promise<readonly Examination[]> {
  const own = examine(focus).then((problems): Examination => ({ peer: mesh.self, aheadMs: 0, problems }));
  const answers = await Promise.allSettled([own, ...others.map((peer) => askPatiently(mesh, peer, focus))]);
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
}

/** A host in trouble is often slow. Its routine checks are quick, and hold all that its alarms refer to. */
async function askPatiently(mesh: AskingMesh, peer: PeerId, focus: Focus): Promise<Examination> {
  try {
    return await ask(mesh, peer, focus);
  } catch (error) {
    if (focus.isRoutine === true || focus.published !== undefined) throw error;
    return await ask(mesh, peer, { isRoutine: true });
  }
}

async function ask(mesh: AskingMesh, peer: PeerId, focus: Focus): Promise<Examination> {
  const { time, problems } = await askPeer(mesh, peer, examineService, focus, { withinMs: ANSWER_MS });
  // The peer read its clock just before responding.
  return { peer, aheadMs: time - Date.now(), problems };
}
