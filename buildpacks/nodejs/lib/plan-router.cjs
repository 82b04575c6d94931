// plan-router.cjs: finds frameworks that reject their own forms behind a router, because they
// do not read the visitor's scheme or hostname from its headers.
// Prints tab-separated lines: `default NAME VALUE` for a variable that dynos need,
// and `warn LINE...` for a setting that only the app's author can make.
const { readdirSync } = require('node:fs');
const { join } = require('node:path');
const { manifestOf, membersOf, textOf, upFrom } = require('../../lib/scripts/projects.cjs');

function uses(dir, name) {
  const { dependencies, devDependencies } = manifestOf(dir);
  return name in { ...dependencies, ...devDependencies };
}

/** False if the version is unknown, as under Plug'n'Play. */
function isOlder(dir, name, version) {
  const installed = upFrom(dir)
    .map((each) => manifestOf(join(each, 'node_modules', name)).version)
    .find(Boolean);
  return installed !== undefined && String(installed).localeCompare(version, 'en', { numeric: true }) < 0;
}

function configOf(dir, tool) {
  return readdirSync(dir)
    .filter((name) => name.startsWith(`${tool}.config.`))
    .map((name) => textOf(join(dir, name)).replace(/^[ \t]*\/\/.*/gm, ''))
    .join('\n');
}

/** ADDRESS_HEADER stays unset: with it, a request that bypasses the router can fail, and health checks do bypass it. */
function svelteKit(dir) {
  if (!uses(dir, '@sveltejs/adapter-node') && !uses(dir, '@sveltejs/adapter-auto')) return [];
  // Vite has an unrelated option of the same name.
  const [, prefix = ''] =
    /\badapter\s*:\s*\w+\([^)]*\benvPrefix\s*:\s*['"`]([A-Za-z_]\w*)['"`]/.exec(
      configOf(dir, 'svelte') + configOf(dir, 'vite'),
    ) ?? [];
  return [
    ['default', `${prefix}PROTOCOL_HEADER`, 'x-forwarded-proto'],
    ['default', `${prefix}HOST_HEADER`, 'x-forwarded-host'],
  ];
}

function astro(dir) {
  if (!uses(dir, '@astrojs/node') || isOlder(dir, 'astro', '5.14.2')) return [];
  if (configOf(dir, 'astro').includes('allowedDomains')) return [];
  return [
    [
      'warn',
      "Astro does not know this app's hostnames, so it may reject the app's own forms with 403.",
      "List each hostname in astro.config.mjs: security: { allowedDomains: [{ hostname: 'example.com' }] }",
    ],
  ];
}

function reactRouter(dir) {
  if (!uses(dir, '@react-router/serve') || isOlder(dir, 'react-router', '7.12.0')) return [];
  if (/allowedActionOrigins|\bssr\s*:\s*false/.test(configOf(dir, 'react-router'))) return [];
  return [
    [
      'warn',
      "react-router-serve assumes plain HTTP, so it may reject this app's forms over HTTPS with 400.",
      "List each address in react-router.config.ts: allowedActionOrigins: ['example.com', 'example.com:8001']",
    ],
  ];
}

const lines = ['.', ...membersOf('.')].flatMap((dir) =>
  [svelteKit, astro, reactRouter].flatMap((plan) => plan(dir)),
);
for (const line of new Set(lines.map((words) => words.join('\t')))) console.log(line);
