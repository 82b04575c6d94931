import type { RoutingResource } from '../../../src/api/routing/routing.ts';
import type { Screen } from '../print/screen.ts';
import { otherPorts } from '../../../src/ledger/traffic/web-ports-of.ts';
import { wayEffect } from '../../../src/api/ways/way-effect.ts';

const DEFAULTS = { allow: 'anyone', timeout: '30s', idle: '55s', keepalive: 'safe' };

export function printRouting(screen: Screen, app: string, routing: RoutingResource): void {
  if (screen.isJson) return screen.json(routing);
  const defaults = Object.entries({
    ...DEFAULTS,
    buffering: routing.buffering_default,
    compression: routing.compression_default,
  }).filter(([key, value]) => value !== undefined && !(key in routing.rules));
  screen.heading(`${app} Routing Rules`);
  screen.line();
  screen.table(
    ['RULE', 'VALUE'],
    [
      ...Object.entries(routing.rules),
      ...defaults.map(([key, value]) => [key, `${value} (default)`]),
      ...routing.from.map(({ app: other, key }) => [`from:${other}`, key]),
    ],
  );
  screen.line();
  const names = routing.private_suffixes.map((suffix) => `${app}.${suffix}`);
  const hasAllow = 'allow' in routing.rules || routing.inherited?.includes('allow') === true;
  const reach = hasAllow ? 'answer the allowed networks' : 'are public';
  screen.line(
    names.length === 0
      ? `All hostnames ${reach}. To keep the default ones at home, an admin runs \`kith cluster:set private-names=on\`.`
      : `Only for the home network: ${names.join(', ')}${'allow' in routing.rules ? '' : ', and domains that end in .lan or the like'}. Other hostnames ${reach}.`,
  );
  for (const port of otherPorts(new Map(Object.entries(routing.rules))))
    screen.line(`Port ${port} has the default hostnames that start with ${port}-${app}.`);
  const { ways_in: ways, warnings = [], not_set: absent = [] } = routing;
  if (ways.length > 0) {
    screen.line();
    screen.heading('Other Ways In');
    for (const way of ways) screen.line(wayEffect(way) === '' ? way.text : `${way.text} [${wayEffect(way)}]`);
  }
  for (const note of [...routing.notes, ...warnings]) screen.warn(note);
  for (const key of absent) screen.warn(`${app} has no rule ${key}. The rules above still apply`);
}
