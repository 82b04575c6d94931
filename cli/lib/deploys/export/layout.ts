import type { ExportedApp } from './read-app.ts';
import { firstWebPort, type WebAddress, webPortCount } from './service-ports.ts';

/** An app's place among the services of compose.yaml. */
export type Layout = {
  /** Undefined for an app that is not in the export. */
  readonly serviceOf: (app: string, type: string) => string | undefined;
  /** Distinguishes the app's files from those of the others. Empty for the app that the user named. */
  readonly suffix: string;
  readonly web: WebAddress;
};

export function layoutOf(app: ExportedApp, apps: readonly ExportedApp[] = [app]): Layout {
  const published = apps.flatMap((each) => each.published);
  const earlier = apps.slice(0, apps.indexOf(app));
  const from = earlier
    .filter(({ formation }) => formation.some(({ type }) => type === 'web'))
    .reduce<number | undefined>(
      (next, each) => firstWebPort(each, published, next) + webPortCount(each),
      undefined,
    );
  const suffix = earlier.length === 0 ? '' : `-${app.name}`;
  return {
    serviceOf(id, type) {
      const owner = apps.find((each) => each.id === id);
      return owner && (apps.length === 1 ? type : serviceAmongOthers(owner, type));
    },
    suffix,
    web: { port: firstWebPort(app, published, from), variable: `WEB_ADDRESS${variablePart(suffix)}` },
  };
}

export function variablePart(suffix: string): string {
  return suffix.toUpperCase().replaceAll('-', '_');
}

/** Compose makes a service's name a hostname, so a type such as `web` could take the name of another app. */
function serviceAmongOthers({ name, names }: ExportedApp, type: string): string {
  return names.services.find((each) => each.type === type)?.names[0] ?? `${name}-${type}`;
}
