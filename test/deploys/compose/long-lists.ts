/* Plans files with the longest lists that are allowed, and prints each list's name. `limits.test.ts` caps its memory. */
import { plan } from './plan.ts';

const list = <T>(length: number, item: (n: number) => T): T[] => Array.from({ length }, (_, n) => item(n));

const SERVICES = {
  'TCP and UDP': { ports: list(17_000, (n) => `${30_000 + n}:${1_100 + n}/${n % 2 === 0 ? 'tcp' : 'udp'}`) },
  addresses: { ports: list(17_000, (n) => `10.${n >> 8}.${n & 255}.1:80:${n % 2 === 0 ? 80 : 443}`) },
  ranges: { ports: list(17_000, (n) => `${1_100 + n}-${1_131 + n}`) },
  mounts: { volumes: list(10_000, (n) => `/${n % 2 === 0 ? 'sys' : 'srv'}/${n}:/${n}`) },
};

for (const [name, keys] of Object.entries(SERVICES)) {
  const compose = JSON.stringify({ services: { web: { image: 'nginx', ...keys } } });
  await plan(compose, {}, { allows: () => true });
  process.stdout.write(`${name}\n`);
}
