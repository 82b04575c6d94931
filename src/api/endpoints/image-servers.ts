import { z } from 'zod';
import type { ImageLoginResource, ImageServerResource } from '../data/image-server.ts';
import type { Warned } from '../data/volume.ts';
import { get, json, put } from '../endpoint.ts';

/** The query of a dump or a load. A load also takes `table`, once for each table. */
export const sqlQuery = z.object({
  database: z
    .string()
    .regex(/^[^\p{Cc}]{1,64}$/u, 'must be the name of a database')
    .optional(),
  reset: z.stringbool().optional(),
  trash: z.stringbool().default(true),
});

/** Database servers that apps run from images. The rights are those of an add-on's data. */
export const imageServerEndpoints = {
  list: get('/kith/apps/:app/database-servers', {
    title: 'List the MySQL, MariaDB and PostgreSQL servers that an app runs from images',
    needs: 'view',
    result: json<readonly ImageServerResource[]>(),
  }),
  login: get('/kith/apps/:app/database-servers/:type/login', {
    title: "Show the login that an image's database server gets from its config vars",
    needs: 'deploy',
    isProtected: true,
    result: json<ImageLoginResource>(),
  }),
  dump: get('/kith/apps/:app/database-servers/:type/dump', {
    title: "Download the databases of an image's server as SQL",
    needs: 'deploy',
    isStream: true,
    isProtected: true,
  }),
  load: put('/kith/apps/:app/database-servers/:type/dump', {
    title: "Replace the database of an image's server with a dump",
    needs: 'operate',
    isProtected: true,
    result: json<Warned>(),
  }),
  backup: get('/kith/copies/:backup/sql', {
    title: "Download a copy of a database server's volume as SQL",
    needs: 'user',
    isStream: true,
    isProtected: true,
  }),
};
