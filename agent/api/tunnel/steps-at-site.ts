import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { z } from 'zod';
import { readAtMost } from '../../../outside/send.ts';
import type { UpgradeStepsResource } from '../../../src/api/hosts/upgrade-step.ts';
import { foreignText } from '../../../src/api/sites/base-part.ts';
import { PlatformError } from '../../../src/errors.ts';
import { tunnelService } from '../../../src/sites/tunnel/tunnel-service.ts';
import { AWAY, explainSteps, refusedSteps, UNREPORTED } from '../../../src/sites/upgrades/site-steps.ts';
import { reportedStep, reportSteps } from '../../../src/sites/upgrades/steps-part.ts';
import type { StepWish } from '../../../src/hosts/upgrades/choose-steps.ts';
import { isUnderWay } from '../../../src/hosts/upgrades/finish/step-lists.ts';
import type { ApiRequest } from '../api.ts';
import { mustTakeCommands } from './at-office.ts';

const ASK_MS = 45_000;
const ANSWER_BYTES_MAX = 512 * 1024;
const answerShape = z.union([
  z.object({ steps: z.array(reportedStep) }),
  z.object({ message: foreignText(300) }),
]);

/**
 * Asks a site for its steps, or passes a wish on, through the caller's tunnel. Clients leave this to the office, because
 * a browser cannot use a tunnel, and a site's answer needs the same limits as its report.
 * @returns `list`, with the site's answer in place of its report
 */
export async function stepsAtSite(
  { api, caller }: Pick<ApiRequest, 'api' | 'caller'>,
  list: UpgradeStepsResource,
  name: string,
  wish: StepWish | null,
): Promise<UpgradeStepsResource> {
  const site = mustTakeCommands(api.localPeer.view(), name);
  const { sites = [] } = list;
  const known = sites.find((each) => each.name === site.name);
  const reported = known?.steps ?? [];
  const listWith = (steps: typeof reported, note: string | null): UpgradeStepsResource => {
    const entry = { name: site.name, steps, note };
    return { ...list, sites: known ? sites.with(sites.indexOf(known), entry) : [...sites, entry] };
  };
  if (!api.siteLinks.contact(site.id).isConnected) return listWith(reported, AWAY);
  // Reports show the progress at no further cost. They lag, so only the site's answer can say how it ended.
  if (wish === null && reported.some(isUnderWay) && reported.every(({ state }) => state !== 'failed'))
    return list;

  const user = { app: null, permissions: [], isAdmin: true, user: caller.user, scopes: caller.scopes };
  const tunnel = await api.siteLinks
    .open(site.id, tunnelService, user, AbortSignal.timeout(ASK_MS))
    .catch((error: unknown) => {
      if (error instanceof PlatformError && error.code !== 'unavailable') throw error;
      return null;
    });
  if (tunnel === null) return listWith(reported, AWAY);
  const { status, answer } = await ask(tunnel.channel, wish).catch((cause: unknown) => {
    throw new PlatformError('unavailable', `The site "${site.name}" gave no valid answer`, {
      hint: 'See `kith sites`, and try again',
      cause,
    });
  });
  const refused = refusedSteps(list.steps);
  if ('steps' in answer) return listWith(explainSteps(reportSteps(answer.steps), refused), null);
  if (status === 404 && reported.length === 0) return listWith([], UNREPORTED);
  throw new PlatformError(
    status < 500 ? 'conflict' : 'unavailable',
    `The site "${site.name}" says: "${answer.message.replace(/[`"]/g, "'")}"`,
  );
}

async function ask(
  channel: Duplex,
  wish: StepWish | null,
): Promise<{ readonly status: number; readonly answer: z.infer<typeof answerShape> }> {
  try {
    const sent = request({
      method: wish === null ? 'GET' : 'POST',
      path: `/kith/upgrade/steps${wish === null ? '' : `/actions/${wish.action}`}`,
      headers: { 'content-type': 'application/json' },
      createConnection: () => channel,
    });
    // After the head, an error reaches the reader of the body instead.
    sent.on('error', () => channel.destroy()).once('socket', () => channel.resume());
    sent.end(wish === null ? undefined : JSON.stringify({ steps: wish.steps, declined: wish.declined }));
    const [response] = (await once(sent, 'response', { signal: AbortSignal.timeout(ASK_MS) })) as [
      IncomingMessage,
    ];
    const body = await readAtMost(response, ANSWER_BYTES_MAX);
    return { status: response.statusCode ?? 500, answer: answerShape.parse(JSON.parse(String(body))) };
  } finally {
    channel.destroy();
  }
}
