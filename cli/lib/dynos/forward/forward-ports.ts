import type { Context } from '../../line/context.ts';
import { defaultDyno } from '../run/default-dyno.ts';
import { Forwarder, toDyno } from './forwarder.ts';
import { listenOnFirst, LOOPBACK } from './local-port.ts';
import type { PortPair } from './parse-ports.ts';

/** Leads local ports to a dyno, until that fails for good. */
export async function forwardPorts(
  context: Context,
  pairs: readonly PortPair[],
  named: string | undefined,
): Promise<never> {
  const { api, screen } = context;
  const app = await context.app();
  const dyno = named ?? (await defaultDyno(context));
  using held = new DisposableStack();
  const forwarder = held.use(new Forwarder(context));
  for (const [index, { local, remote }] of pairs.entries()) {
    const hint = `Choose another one, as in \`kith ps:forward ${local < 50_000 ? local + 10_000 : 8080}:${remote} --dyno ${dyno} -a APP\``;
    held.use(await listenOnFirst([local], (socket) => forwarder.take(socket, index), hint));
  }
  const ask = toDyno(
    api,
    dyno,
    pairs.map(({ remote }) => remote),
  );
  return await forwarder.run(app, ask, (resource, isFirst) => {
    if (!isFirst) return;
    if (screen.isJson) return screen.json({ app: resource.app, dyno, host: LOOPBACK, ports: pairs });
    for (const { local, remote } of pairs)
      screen.line(
        `Forwarding ${LOOPBACK}:${local} to ${remote === 'PORT' ? '$PORT' : `port ${remote}`} of ${dyno}`,
      );
    screen.note('Press Ctrl-C to stop.');
  });
}
