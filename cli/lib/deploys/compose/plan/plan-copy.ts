/* A copy of a project has its original's files, so every run must leave out what belongs to the original alone. */
import { breaksIsolation } from '../../../../../src/ledger/apps/isolation.ts';
import { withoutClashes } from '../../copies/copied-setup.ts';
import { withOwnAddress } from '../../copies/copied-vars.ts';
import type { PlanOptions } from './plan-project.ts';
import type { Plan, ServicePlan, Wish } from './plan-types.ts';

const DATABASE_IMAGE =
  /(?:^|[/-])(?:postgres(?:ql)?|postgis|pgvect[\w-]+|timescaledb|mysql|mariadb|percona|redis|valkey|keydb|memcached|mongo(?:db)?|couchdb|clickhouse|influxdb|(?:elastic|open|meili)search)(?:-server)?(?:[:@]|$)/;

export function planAsCopy<Consent extends Pick<PlanOptions, 'allows'>>(
  planWith: (consent: Consent) => Plan,
  copy: Plan['copy'],
): (consent: Consent) => Plan {
  if (copy === undefined) return planWith;
  const isWithheld = ({ kind, privilege }: Wish): boolean =>
    kind === 'ports' ||
    (copy.isolated && privilege !== undefined && (privilege.kind === 'device' || breaksIsolation(privilege)));
  return (consent) => {
    const plan = planWith({
      ...consent,
      allows: (wish) => !isWithheld(wish) && consent.allows?.(wish) === true,
    });
    return {
      ...plan,
      copy,
      services: plan.services.map((service) => copiedService(service, plan)),
      wishes: plan.wishes.filter((wish) => !isWithheld(wish)),
      // The others advise on the consent that a copy cannot get.
      notes: plan.notes.filter(({ blocks, text }) => blocks || !text.includes('--allow')),
    };
  };
}

function copiedService(service: ServicePlan, { project, services }: Plan): ServicePlan {
  const { setup, source, config, networks } = service;
  return {
    ...service,
    config: withOwnAddress(config, source.tag === 'image' ? source.image : null),
    networks: networks.filter((name) => name.startsWith(`${project}_`)),
    ...(setup && { setup: withoutClashes(setup) }),
    ...(isWorker(service, services) && { isPaused: true }),
  };
}

/** A worker acts by itself, and could send mail or charge a card. A server only answers the other services. */
function isWorker(service: ServicePlan, all: readonly ServicePlan[]): boolean {
  const { type, runsOnce, source, command, settings } = service;
  const others = all.filter((other) => other !== service);
  if (type === 'web' || runsOnce || others.some((other) => connectsTo(other, service))) return false;
  if (source.tag === 'image' && DATABASE_IMAGE.test(source.image)) return false;
  const hasOwnProgram =
    source.tag === 'image' &&
    !others.some((other) => other.source.tag === 'image' && other.source.image === source.image);
  const runsAsMade = command === null && (settings.entrypoint ?? null) === null;
  const isNeeded = others.some(({ needs }) => needs.some((need) => need.service === service.service));
  return !(isNeeded && (hasOwnProgram || runsAsMade));
}

function connectsTo({ config, files, privileges }: ServicePlan, server: ServicePlan): boolean {
  if (privileges.some((each) => each.kind === 'network_of' && each.app === server.service)) return true;
  const contents = Object.values(files).map(({ content }) => Buffer.from(content, 'base64').toString());
  const addresses = [...Object.values(config), ...contents].flatMap((text) =>
    [...text.matchAll(/(?:\/\/|@)([\w.-]{1,63})|\b([\w.-]{1,63}):\d/g)].map(([, url, place]) => url ?? place),
  );
  const hosts = Object.entries(config).flatMap(([key, value]) =>
    /HOST|SERVER|ADDR/i.test(key) ? value : [],
  );
  return server.names.some((name) => addresses.includes(name) || hosts.includes(name));
}
