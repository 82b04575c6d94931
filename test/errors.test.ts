import { expect, test } from 'vitest';
import { asError, explain, messageOf, PlatformError } from '../src/errors.ts';

test('anything that is thrown has a text', () => {
  const thrown = [new Error('full'), 'full', new AggregateError([new Error('full'), new Error('other')])];
  expect(thrown.map(messageOf)).toEqual(['full', 'full', 'full']);
  expect(asError('full').message).toBe('full');
});

test('an explanation ends with the hint, if there is one', () => {
  expect(explain(new PlatformError('conflict', 'It is full', { hint: 'Make room' }))).toBe(
    'It is full. Make room',
  );
  expect(explain(new PlatformError('conflict', 'It is full'))).toBe('It is full');
});

test('names the first cause if the clean-up fails too', () => {
  const both = new SuppressedError(new Error('Cannot remove the draft'), new Error('The disk is full'));
  expect(messageOf(both)).toBe('The disk is full');
});
