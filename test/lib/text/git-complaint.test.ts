import { expect, test } from 'vitest';
import { plainReason } from '../../../src/deploys/builds/git-complaint.ts';

/** Wraps the text in the banner that GitLab sends over SSH. */
function framed(text: string): string {
  const line = `remote: ${'='.repeat(72)}`;
  const lines = ['remote: ', line, 'remote: ', `remote: ERROR: ${text}`, 'remote: ', line, 'remote: '];
  return [...lines, 'fatal: Could not read from remote repository.', ''].join('\n');
}

test("extracts the error from a git host's banner", () => {
  const missing =
    "The project you were looking for could not be found or you don't have permission to view it.";
  expect(plainReason(framed(missing))).toContain('There is no such repository, or it is private');
  expect(plainReason(framed('Your account is blocked.'))).toBe('Your account is blocked.');
});

test("passes on git's own message for an unrecognized error", () => {
  const warnings =
    'warning: ignored\n** WARNING: connection is not using a post-quantum key exchange algorithm.\n';
  expect(plainReason(`${warnings}fatal: early EOF\n`)).toBe('early EOF');
  expect(plainReason('')).toBe('git failed without a message');
});
