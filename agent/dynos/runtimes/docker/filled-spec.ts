import { fillCommand } from '../../../../src/dynos/containers/image-command.ts';
import { fillWords, isArg } from '../../../../src/lib/settings/sealed-words.ts';
import type { DynoSpec } from '../../../../src/interfaces/runtime.ts';
import { withRealNames } from '../../../../src/lib/settings/dotted-names.ts';

/** Moves the sealed parts of an image's command and entrypoint from the environment into their words, and restores dotted names. */
export function filledSpec(spec: DynoSpec): DynoSpec {
  const { slug, command, container, env } = spec;
  if (slug.format !== 'image') return spec;
  return {
    ...spec,
    command: fillCommand(command, env),
    env: Object.fromEntries(Object.entries(withRealNames(env)).filter(([key]) => !isArg(key))),
    ...(container?.entrypoint && {
      container: { ...container, entrypoint: fillWords(container.entrypoint, env) },
    }),
  };
}
