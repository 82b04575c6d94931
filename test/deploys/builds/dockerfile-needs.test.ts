import { expect, test } from 'vitest';
import { readDockerfileNeeds } from '../../../src/deploys/builds/dockerfile-needs.ts';
import { parseDockerfile } from '../../../src/deploys/builds/dockerfile.ts';

const needsOf = (text: string) => readDockerfileNeeds(parseDockerfile(text));

test.each([
  ['RUN --mount=type=cache,target=/root/.npm npm ci', 'RUN --mount'],
  ['run \\\n  # why\n  --mount=type=bind,target=. \\\n  make', 'RUN --mount'],
  ['COPY --from=build --link /a /b', 'COPY --link'],
  ['ADD --checksum=sha256:0 https://example.com/a /a', 'ADD --checksum'],
  ['FROM --platform=$BUILDPLATFORM node:24 AS build', '$BUILDPLATFORM'],
  ['ARG TARGETARCH', 'ARG TARGETARCH'],
  ['RUN <<EOF\napt-get update\nEOF', 'RUN <<EOF'],
  ['COPY <<-"EOF" /etc/x\n\thello\n\tEOF', 'COPY <<EOF'],
  ['# syntax=docker/dockerfile:1-labs\nFROM a', '# syntax=docker/dockerfile:1-labs'],
])('requires BuildKit for %j', (text, need) => {
  expect(needsOf(text).buildKit).toBe(need);
  expect(needsOf(text.replaceAll('\n', '\r\n')).buildKit).toBe(need);
});

test('uses the classic builder for syntax that only resembles BuildKit features', () => {
  const text = `# syntax=docker/dockerfile:1
# escape=\\
ARG TARGET=prod
FROM --platform=linux/amd64 node:24 AS build
COPY --from=other --chown=1:1 a b
RUN echo --mount && cat <<< x && echo $((1 << 2)) \\
  && npm ci --link
# RUN --mount=type=cache x
CMD ["node", "<<EOF"]
`;
  expect(needsOf(text)).toEqual({ buildKit: null, hasSyntax: true });
  expect(needsOf('FROM a')).toEqual({ buildKit: null, hasSyntax: false });
});
