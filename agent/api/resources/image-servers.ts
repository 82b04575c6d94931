/* Database servers from images. The work is in image-sql.ts, which loads at the first request. */
import { imageServerEndpoints } from '../../../src/api/endpoints/image-servers.ts';
import type * as ImageSql from './image-sql.ts';
import { route } from '../router.ts';

export const imageSql = (): Promise<typeof ImageSql> => import('./image-sql.ts');

export const imageServerRoutes = [
  route(imageServerEndpoints.list, async (request) => (await imageSql()).listServers(request)),
  route(imageServerEndpoints.login, async (request) => (await imageSql()).showLogin(request)),
  route(imageServerEndpoints.dump, async (request) => (await imageSql()).dumpServer(request)),
  route(imageServerEndpoints.load, async (request) => (await imageSql()).loadServer(request)),
];
