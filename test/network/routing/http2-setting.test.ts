import { expect, test } from 'vitest';
import { checkHttp2Setting } from '../../../src/network/routing/http2/setting.ts';

test.for(['web', 'api, web', 'web\r', 'TRUE', 'off', '', null])('accepts KITH_HTTP2=%j', (value) => {
  expect(() => checkHttp2Setting({ KITH_HTTP2: value, OTHER: 'wbe' })).not.toThrow();
});

test.for(['wbe', 'Web', 'web.1', '"web"', 'worker'])('rejects KITH_HTTP2=%s', (value) => {
  expect(() => checkHttp2Setting({ KITH_HTTP2: value })).toThrow('must be "web" or "off"');
});

test.for(['KITH_HTTP_2', 'kith_http2'])('rejects the name %s', (key) => {
  expect(() => checkHttp2Setting({ [key]: 'web' })).toThrow('Unknown setting');
});
