import { assertNever } from '../../step.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { rangeText } from '../../ledger/published-ports/port-range.ts';
import { describeAccess } from '../../ledger/ways/describe-access.ts';
import type { NetworkWay } from './network-ways.ts';
import type { Way } from './ways-in.ts';

/** Names an app for a reader who may not be allowed to see it. */
export type NameOf = (app: App) => string;

export function describeWay(app: App, way: Way, nameOf: NameOf): string {
  switch (way.tag) {
    case 'published_port':
      return `${way.isLimited ? 'Allowed networks' : 'Anyone'} can connect to the published port ${rangeText(way.port)}${way.publisher.id === app.id ? '' : ` of ${nameOf(way.publisher)}`}`;
    case 'internal_port':
      return `Every dyno can connect to the internal port of ${way.type}`;
    case 'host_network':
      return `Anyone can connect to ${way.type} in the host's network`;
    case 'process_dynos':
      return `Anyone can connect to the process dynos on ${way.hosts.join(', ')}`;
    case 'shared_network':
      return `Dynos of ${nameOf(way.other)} share the network of web`;
    case 'service_names':
      return `Dynos of the group "${way.group}" can connect by service name`;
    case 'exempt':
      return `Visitors can request ${way.paths}`;
    case 'volume':
    case 'folder':
      return `Users and dynos of ${nameOf(way.writer)} can write to the ${way.tag} ${way.name}`;
    case 'host':
      return `${way.type} can ${describeAccess(way.access)}`;
    default:
      return assertNever(way);
  }
}

/** For a way that skips a rule. */
export function describeBypass(app: App, way: NetworkWay, nameOf: NameOf): string {
  const isGuessed = way.tag === 'published_port' && way.isGuessed;
  const start = `${describeWay(app, way, nameOf)}. ${isGuessed ? 'If that is the web port, it' : 'That'} skips`;
  if (way.skips !== 'login') return `${start} the allowed networks of "${app.name}"`;
  const isHttp = way.tag !== 'published_port' || way.isWebPort;
  return `${start} the login of "${app.name}"${isHttp ? ', and lets clients forge headers such as Remote-User' : ''}`;
}
