/** The languages whose programs a Procfile's command names. */
import type { BundledBuildpack } from './bundled-order.ts';

const PROGRAMS: readonly (readonly [BundledBuildpack, RegExp])[] = [
  ['nodejs', /^(?:node|np[mx]|yarn|pnpm|bunx?|node_modules\/.*)$/],
  [
    'python',
    /^(?:python[\d.]*|gunicorn|uvicorn|hypercorn|daphne|granian|uwsgi|waitress-serve|flask|fastapi|celery|streamlit|uv|poetry|pipenv)$/,
  ],
  ['ruby', /^(?:bin\/)?(?:bundle|ruby|rails|rake|rackup|puma|unicorn|sidekiq)$/],
  ['php', /^(?:php|heroku-php-\w+|vendor\/bin\/.*)$/],
];
/** Bounds the work for an untrusted Procfile. */
const STEPS_MAX = 20;

/**
 * One buildpack for each step that it is known for, in the command's order.
 * @param isGoProgram whether the Go buildpack would make this program, which has no fixed name
 */
export function commandLanguages(
  command: string,
  isGoProgram: (program: string) => boolean,
): readonly BundledBuildpack[] {
  return command.split(/[;&|]+/, STEPS_MAX).flatMap((step) => {
    const word = step.split(/\s+/).find((each) => !/^(?:\w+=.*|exec|env|)$/.test(each)) ?? '';
    const program = word.replace(/^(?:\.|\/app|\$HOME)\//, '');
    const known = PROGRAMS.find(([, pattern]) => pattern.test(program))?.[0];
    return known ?? (isGoProgram(program) ? 'go' : []);
  });
}
