import { expect, test } from 'vitest';
import { leavesColours } from '../../../src/lib/text/open-colours.ts';

test.for(['38;2;255;0;0', '38:2::255:0:0', '31;4:0', '58;5;0'])('the zero in %s is not a reset', (codes) => {
  expect(leavesColours([`\x1b[${codes}m`])).toBe(true);
  expect(leavesColours([`\x1b[${codes};0m`])).toBe(false);
});
