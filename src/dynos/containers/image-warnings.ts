import { exposedPort, exposedPorts, portOf, portVariable, type ImageDefaults } from './image-defaults.ts';
import type { ProcessType } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';

type Image = { readonly config: ImageDefaults };

const SHOWN_MAX = 10;

/**
 * What the user must still do for the image to run.
 * @param port the deploy's `--port`
 */
export function imageWarnings(app: App, type: ProcessType, image: Image, port?: number): readonly string[] {
  const isIdle = app.formation.size > 0 && (app.formation.get(type)?.quantity ?? 0) === 0;
  return [
    ...(type === 'web' && port === undefined ? portWarnings(app, type, image) : []),
    ...(isIdle ? [`${type} has no dynos. Start one: kith ps:scale ${type}=1 -a APP`] : []),
  ];
}

/** The port may be a guess, or a setting that was made for another image. */
function portWarnings(app: App, type: ProcessType, { config }: Image): readonly string[] {
  const ports = exposedPorts(config);
  const shown = ports.slice(0, SHOWN_MAX).join(', ');
  const set = app.containers.get(type)?.settings.port;
  const isKnown = app.config.has('PORT') || portOf(portVariable(config)) !== null;
  const isDoubtful =
    set === undefined ? ports.length > 1 && !isKnown : ports.length > 0 && !ports.includes(set);
  if (!isDoubtful) return [];
  return [
    `Requests go to port ${set ?? exposedPort(config, true)}, and the image exposes ${shown}. To choose another: kith ps:set ${type} port=PORT -a APP`,
  ];
}
