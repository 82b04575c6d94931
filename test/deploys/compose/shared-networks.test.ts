import { expect, test } from 'vitest';
import { plan } from './plan.ts';

const FILE = `
name: shop
services:
  web: { image: web, networks: [front, old, named, back] }
  db: { image: db }
networks:
  front: { external: true }
  old: { external: { name: blog_default } }
  named: { name: Metrics }
  back:
`;

test("a service joins its networks under Docker's names", async () => {
  const { services, notes } = await plan(FILE);
  expect(services).toMatchObject([
    { names: ['web', 'shop-web-1'], networks: ['Metrics', 'blog_default', 'front', 'shop_back'] },
    { names: ['db'], networks: ['shop_default'] },
  ]);
  expect(notes.filter(({ at }) => at.startsWith('networks.'))).toEqual([]);
});
