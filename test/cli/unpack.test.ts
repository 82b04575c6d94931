import { posix } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { staysInside } from '../../cli/lib/deploys/push/unpack.ts';

const step = fc.constantFrom('..', '.', '', 'a', 'b', 'link');
const part = fc.constantFrom('a', 'b', 'link');

test('an allowed link never escapes the root, even if every path component links to the root', () => {
  fc.assert(
    fc.property(
      fc.array(part, { minLength: 1, maxLength: 5 }),
      fc.array(step, { maxLength: 8 }),
      fc.boolean(),
      (parts, steps, isAbsolute) => {
        const to = (isAbsolute ? '/' : '') + steps.join('/');
        if (!staysInside(parts, to)) return;
        // Resolve the worst case: the link's parent folders are real, but each name in its target may link to the root.
        let depth = parts.length - 1;
        for (const name of posix.normalize(to).split('/')) {
          if (name === '..') depth -= 1;
          else if (name !== '.' && name !== '') depth = 1;
          expect(depth).toBeGreaterThanOrEqual(1);
        }
      },
    ),
  );
});

test('links within a copied folder are allowed', () => {
  expect(staysInside(['modules', '.bin', 'tool'], '../tool/bin.js')).toBe(true);
  expect(staysInside(['lib', 'libx.so'], 'libx.so.1')).toBe(true);
  expect(staysInside(['lib', 'here'], '.')).toBe(true);
  expect(staysInside(['lib', 'up'], '..')).toBe(false);
  expect(staysInside(['lib'], 'anything')).toBe(false);
});
