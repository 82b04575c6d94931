import { entry, type CommandGroup } from './entry.ts';

export const certificates: CommandGroup = {
  title: 'Certificates',
  commands: {
    certs: entry('list the TLS certificates of an app', () => import('../commands/certs.ts')),
    'certs:add': entry('add a certificate to an app', () => import('../commands/certs-add.ts')),
    'certs:info': entry('show a certificate', () => import('../commands/certs-info.ts')),
    'certs:update': entry('replace a certificate', () => import('../commands/certs-update.ts')),
    'certs:remove': entry('remove a certificate', () => import('../commands/certs-remove.ts')),
    'certs:auto': entry(
      'show the status of automatic certificates',
      () => import('../commands/certs-auto.ts'),
    ),
    'certs:auto:enable': entry(
      'enable automatic certificates',
      () => import('../commands/certs-auto-enable.ts'),
    ),
    'certs:auto:disable': entry(
      'disable automatic certificates',
      () => import('../commands/certs-auto-disable.ts'),
    ),
    'certs:auto:refresh': entry(
      'retry failed certificate orders now',
      () => import('../commands/certs-auto-refresh.ts'),
    ),
    'certs:cluster': entry(
      'show the cluster domain and how to trust it',
      () => import('../commands/certs-cluster.ts'),
    ),
    'certs:cluster:add': entry(
      'serve every app at https://APP.DOMAIN',
      () => import('../commands/certs-cluster-add.ts'),
    ),
    'certs:cluster:rotate': entry(
      "replace the cluster domain's private key",
      () => import('../commands/certs-cluster-rotate.ts'),
    ),
    'certs:cluster:remove': entry(
      'stop serving the cluster domain',
      () => import('../commands/certs-cluster-remove.ts'),
    ),
    'certs:issuer': entry("show the cluster's ACME settings", () => import('../commands/certs-issuer.ts')),
    'certs:issuer:set': entry(
      'set the ACME authority and contact address',
      () => import('../commands/certs-issuer-set.ts'),
    ),
    'certs:dns:set': entry(
      'set the DNS hook for wildcard certificates',
      () => import('../commands/certs-dns-set.ts'),
    ),
    'certs:dns:unset': entry('remove the DNS hook', () => import('../commands/certs-dns-unset.ts')),
    'routing:https': entry(
      "redirect an app's HTTP requests to HTTPS",
      () => import('../commands/routing-https.ts'),
    ),
    'routing:hsts': entry(
      'tell browsers to use only HTTPS for an app',
      () => import('../commands/routing-hsts.ts'),
    ),
  },
};
