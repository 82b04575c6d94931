import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  CODE_OF_FAILURE,
  isRepeatable,
  type Failure,
} from '../../../agent/network/router/requests/failures.ts';
import { NearPlan } from '../../../agent/network/router/clients/near-plan.ts';
import type { RouterCore } from '../../../agent/network/router/router-core.ts';
import { Routes } from '../../../agent/network/router/routes.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import type { PeerId } from '../../../src/ids.ts';
import { RequestHeadParser } from '../../../src/network/routing/http1/head-parser.ts';
import { APP, routeApp, tableOf, target } from './helpers/test-router.ts';

/** Never ejects dynos, so only the plan's own limits can end a request. */
class ForgetfulRoutes extends Routes {
  override eject(): void {}
}

const DYNOS = Array.from({ length: 20 }, (_, at) =>
  target({ port: at + 1, local: at % 2 === 0, peer: `peer-${at % 5}` as PeerId }),
);

function planFor(method: string): NearPlan {
  const routes = new ForgetfulRoutes(DEFAULT_SETTINGS);
  routes.setTable(tableOf(routeApp(DYNOS)));
  const links = { avoid() {}, dropIdle() {} };
  const core = { routes, links, settings: DEFAULT_SETTINGS, suspect() {} };
  const parsed = new RequestHeadParser().parse(Buffer.from(`${method} / HTTP/1.1\r\nHost: a\r\n\r\n`));
  if (parsed?.tag !== 'parsed') throw new Error('not a request');
  const client = { client: 'c', forwardedFor: 'c', protocol: 'http', port: 80, host: 'a' } as const;
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- what a plan uses
  return new NearPlan(core as unknown as RouterCore, client, null, parsed.head, APP);
}

/** Failures that occur before the request is sent. */
const UNSENT = new Set<Failure>([
  'refused',
  'timeout',
  'shortage',
  'peer-refused',
  'peer-timeout',
  'peer-stranger',
]);
/** Failures in which the far router confirms that no dyno received the request. */
const UNREAD = new Set<Failure>(['no-such-dyno', 'peer-missed']);

test('for any sequence of failures, a request terminates and runs at most once if it is not idempotent', () => {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the keys of a record of failures
  const failure = fc.constantFrom(...(Object.keys(CODE_OF_FAILURE) as Failure[]));
  const failures = fc.array(failure, { minLength: 1, maxLength: 20 });
  const method = fc.constantFrom('GET', 'DELETE', 'POST', 'PATCH');
  fc.assert(
    fc.property(failures, method, (each, name) => {
      const plan = planFor(name);
      let [tries, runs] = [0, 0];
      for (;;) {
        const step = plan.next(true);
        if (step.tag !== 'try') break;
        const how = each[tries % each.length] ?? 'closed';
        tries += 1;
        if (!UNSENT.has(how)) plan.requestHead(step.target, 0, true);
        if (!UNSENT.has(how) && !UNREAD.has(how)) runs += 1;
        plan.onFailure(step.target, how, false);
        if (!isRepeatable(how, plan.mayRepeat)) break;
      }
      expect(tries).toBeLessThanOrEqual(DEFAULT_SETTINGS.triesMax);
      const isRepeated = name === 'GET' || name === 'DELETE';
      expect(runs).toBeLessThanOrEqual(isRepeated ? DEFAULT_SETTINGS.attemptsMax : 1);
    }),
    { numRuns: 500, seed: 7 },
  );
});
