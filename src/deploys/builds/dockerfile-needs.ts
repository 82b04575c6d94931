import type { Dockerfile, Instruction } from './dockerfile.ts';

/** The builder features that a Dockerfile requires. */
export type DockerfileNeeds = {
  /** The first construct that requires BuildKit, or null if the classic builder is enough. */
  readonly buildKit: string | null;
  /** Whether it has a directive such as `# syntax=docker/dockerfile:1`, which BuildKit then fetches. */
  readonly hasSyntax: boolean;
};

/** These directives alone do not require BuildKit. */
export const PLAIN_SYNTAX = /^(?:docker\.io\/)?docker\/dockerfile:1(?:\.\d+)*$/;
const FLAGS: Readonly<Record<string, RegExp>> = {
  RUN: /^--(?:mount|network|security|device)\b/,
  COPY: /^--(?:chmod|link|parents|exclude)\b/,
  ADD: /^--(?:chmod|link|checksum|keep-git-dir|unpack|exclude)\b/,
};
/** BuildKit gives values to these; the classic builder leaves them empty. */
const PLATFORM_ARG = /\b(?:BUILD|TARGET)(?:PLATFORM|OS|ARCH|VARIANT)\b/;

/** Checks the text up front, because the classic builder would fail only in the middle of the build. */
export function readDockerfileNeeds({ syntax, instructions }: Dockerfile): DockerfileNeeds {
  const hasSyntax = syntax !== null;
  if (hasSyntax && !PLAIN_SYNTAX.test(syntax)) return { buildKit: `# syntax=${syntax}`, hasSyntax };
  return { buildKit: instructions.map(needOf).find((need) => need !== null) ?? null, hasSyntax };
}

function needOf({ name, flags, words, heredocs: [heredoc] }: Instruction): string | null {
  for (const flag of flags) {
    const found = FLAGS[name]?.exec(flag)?.[0];
    if (found !== undefined) return `${name} ${found}`;
    const platform = name === 'FROM' ? PLATFORM_ARG.exec(flag)?.[0] : undefined;
    if (platform !== undefined) return `$${platform}`;
  }
  const declared = name === 'ARG' ? PLATFORM_ARG.exec(words.join(' '))?.[0] : undefined;
  if (declared !== undefined) return `ARG ${declared}`;
  return heredoc === undefined ? null : `${name} <<${heredoc}`;
}
