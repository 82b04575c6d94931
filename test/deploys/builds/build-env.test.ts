import { expect, test } from 'vitest';
import { buildEnv } from '../../../agent/deploys/builds/build-env.ts';

test("passes the host's package mirrors to builds, but not unrelated variables", () => {
  const mirrors = {
    NPM_CONFIG_REGISTRY: 'http://nas:4873/',
    PIP_INDEX_URL: 'http://nas:3141/',
    PIP_TRUSTED_HOST: 'nas',
    BUNDLE_MIRROR__ALL: 'http://nas:9292/',
    GOPRIVATE: 'git.example.com',
  };
  const env = buildEnv({ ...mirrors, AWS_SECRET_ACCESS_KEY: 'x', LANG: 'de_DE' }, '/tools');
  expect(env).toMatchObject({ ...mirrors, LANG: 'C.UTF-8' });
  expect(env).not.toHaveProperty('AWS_SECRET_ACCESS_KEY');
});
