// deno-runs.cjs VERSION [WEB_COMMAND]: reads how the process types run Deno, and prints tab-separated lines:
// `cache DIR ARGUMENT...` for each program, `address` if Deno must be told the port, and `warn TEXT`.
const { join } = require('node:path');
const { importsOf } = require('./imports.cjs');
const { isFile, readProcfile, textOf } = require('./projects.cjs');
const { stepsOf } = require('./steps.cjs');

const TAKES_VALUE =
  /^(-c|--config|--import-map|--cert|--port|--host|--location|--seed|--ext|--preload|--conditions|-L|--log-level)$/;
/** Options that change where an import leads. */
const RESOLVES =
  /^(-c|--(config|no-config|import-map|cert|lock|no-lock|vendor|node-modules-dir|conditions|(unstable-)?sloppy-imports|unstable-(raw-imports|bare-node-builtins)))(=|$)/;

const [version, defaultWeb = ''] = process.argv.slice(2);
const print = (...words) => console.log(words.join('\t'));

/** Null unless the step runs a module with Deno. */
function runOf({ dir, words }) {
  if (!words.includes('deno')) return null;
  const rest = words.slice(words.indexOf('deno') + 1);
  const options = [];
  while (/^(-.*|run|serve)$/.test(rest[0] ?? ''))
    options.push(rest.splice(0, TAKES_VALUE.test(rest[0]) ? 2 : 1).join('='));
  const [entry = ''] = rest;
  return /^(npm|jsr|https?):[^$]+$/.test(entry) || isFile(join(dir, entry)) ? { dir, options, entry } : null;
}

/** `Deno.serve` and `deno serve` ignore $PORT. DENO_SERVE_ADDRESS moves the first server, whatever port it asks for. */
function planPort(steps) {
  const last = steps.length === 0 ? null : runOf(steps.at(-1));
  if (last === null || steps.some(({ words }) => words.some((word) => /\$\{?PORT\b/.test(word)))) return;
  const { dir, options, entry } = last;
  const isServe = options.includes('serve');
  const readsPort = (file) => /['"`]PORT['"`]|env\.PORT\b/.test(textOf(file));
  if (!isServe && importsOf(join(dir, entry)).files.some(readsPort)) return;
  const mayListen = options.some((option) =>
    /^(-[A-Z]*[ANP][A-Z]*|--allow-(all|net)|--allow-net=(.*,)?0\.0\.0\.0(,.*)?|(-P|--permission-set)(=.*)?)$/.test(
      option,
    ),
  );
  if (mayListen && !/^(1|2\.[012])\./.test(version)) return print('address');
  const remedy = isServe
    ? 'Write `deno serve --port $PORT`.'
    : 'Pass it to Deno.serve, or use Deno 2.3 or newer with a plain --allow-net.';
  print('warn', `The web process must listen on $PORT, and "${entry}" does not seem to. ${remedy}`);
}

const commands = new Map([['web', defaultWeb], ...readProcfile()]);
const runs = [...commands.values()]
  .flatMap((command) => stepsOf(command))
  .flatMap((step) => runOf(step) ?? []);
for (const { dir, options, entry } of runs)
  print('cache', dir, ...options.filter((option) => RESOLVES.test(option)), entry);
planPort(stepsOf(commands.get('web')));
