import type { RedisResource } from '../../../../src/api/addons/redis.ts';

export function redisFacts(redis: RedisResource): Readonly<Record<string, string>> {
  return {
    'Server app': `${redis.server}${redis.state === 'shared' ? ' (shared with other add-ons)' : ''}`,
    'Memory limit': `${redis.maxmemory_mib} MiB`,
    'Eviction policy': redis.maxmemory_policy,
  };
}
