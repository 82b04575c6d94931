import { REDIS_TLS_VAR } from './tls.ts';

/** The errors of redis-py, node-redis and Celery for TLS options with `redis://`, and of Python and Ruby for the missing var. */
const NEEDS_TLS_URL =
  /unexpected keyword argument 'ssl_(?:cert_reqs|check_hostname)'|tls socket option is set to true which|URL should use the scheme rediss:|(?:KeyError|key not found): ['"]REDIS_TLS_URL/;
/** Redis's refusal, and Celery's error for a number that was appended to another. */
const NEEDS_OTHER_DATABASE =
  /no permissions to run the 'select' command|Database is int between 0 and limit - 1, not \d+\//;

/** The next step, if this line of an app's output shows that its client expects Heroku's Redis. */
export function redisAdvice(line: string): string | null {
  if (NEEDS_OTHER_DATABASE.test(line))
    return "An add-on of Kith's Redis has one database, which `kith redis:info -a APP` shows. Use its URL unchanged. For a second database, create another add-on";
  if (!NEEDS_TLS_URL.test(line)) return null;
  return `This app expects a rediss:// URL. To get one for Kith's Redis, set the config var ${REDIS_TLS_VAR}=true`;
}

/** Adds `redisAdvice` to the output of a deploy. */
export function withRedisAdvice(print: (line: string) => void): (line: string) => void {
  return (line) => {
    print(line);
    const advice = redisAdvice(line);
    if (advice !== null) print(` !     ${advice}`);
  };
}
