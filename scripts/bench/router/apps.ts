import type { BenchApp } from '../bench-app.ts';
import { nginxConfig } from './configs.ts';
import { PAGE_BYTES } from './shapes.ts';

/** Answers `/` with its port, so that the other proxies can use the same dyno. */
export const SMALL: BenchApp = {
  name: 'small',
  files: {
    Procfile:
      'web: sed "s/PORT/$PORT/g" template >nginx.conf && exec /usr/sbin/nginx -e stderr -p . -c nginx.conf\n',
    template: nginxConfig(
      'dyno',
      'access_log off; open_file_cache max=1; ' +
        'server { listen PORT backlog=1024; root .; output_buffers 1 64k; location = / { return 200 "PORT"; } ' +
        'location = /private.html { alias page.html; add_header Cache-Control private; } }',
    ),
    'page.html': 'x'.repeat(PAGE_BYTES),
  },
};
