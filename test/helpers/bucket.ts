import { hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

const PAGE_KEYS = 20;

export const BUCKET_KEY = { AWS_ACCESS_KEY_ID: 'test-key', AWS_SECRET_ACCESS_KEY: 'test-secret' } as const;

type Answer = { status?: number; headers?: Record<string, string | number>; body?: string | Buffer };

/**
 * Stands in for an S3 server with one bucket, in memory. It checks no signatures.
 * @param root the path of the bucket itself, which includes that of the endpoint
 */
export async function startBucket(root = '/bucket') {
  const objects = new Map<string, Buffer>();
  const uploads = new Map<string, Buffer[]>();
  const rights = { mayList: true };

  function list(query: URLSearchParams): Answer {
    if (!rights.mayList) return refusal(403, 'AccessDenied');
    const [prefix, after] = [query.get('prefix') ?? '', query.get('continuation-token') ?? ''];
    const shorten = (key: string): string => {
      const slash = query.has('delimiter') ? key.indexOf('/', prefix.length) : -1;
      return slash < 0 ? key : key.slice(0, slash + 1);
    };
    const keys = [...objects.keys()].filter((key) => key.startsWith(prefix)).map(shorten);
    const rest = [...new Set(keys)].filter((key) => key > after).sort();
    const page = rest.slice(0, PAGE_KEYS);
    const entries = page.map((key) =>
      objects.has(key)
        ? `<Contents><Key>${key}</Key><Size>${objects.get(key)?.length}</Size></Contents>`
        : `<CommonPrefixes><Prefix>${key}</Prefix></CommonPrefixes>`,
    );
    const end =
      rest.length > page.length
        ? `<IsTruncated>true</IsTruncated><NextContinuationToken>${page.at(-1)}</NextContinuationToken>`
        : '<IsTruncated>false</IsTruncated>';
    return { body: `<ListBucketResult>${end}${entries.join('')}</ListBucketResult>` };
  }

  function upload(method: string, key: string, query: URLSearchParams, body: Buffer): Answer {
    const id = query.get('uploadId') ?? randomUUID();
    if (query.has('uploads')) {
      uploads.set(id, []);
      return {
        body: `<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>`,
      };
    }
    const parts = uploads.get(id);
    if (parts === undefined) return refusal(404, 'NoSuchUpload');
    if (method === 'PUT') {
      parts[Number(query.get('partNumber')) - 1] = body;
      return { headers: { etag: `"${hash('md5', body)}"` } };
    }
    uploads.delete(id);
    if (method === 'DELETE') return { status: 204 };
    objects.set(key, Buffer.concat(parts));
    return { body: '<CompleteMultipartUploadResult><ETag>"whole"</ETag></CompleteMultipartUploadResult>' };
  }

  function answer(method: string, { pathname, searchParams }: URL, body: Buffer, range = ''): Answer {
    if (!`${pathname}/`.startsWith(`${root}/`)) return refusal(404, 'NoSuchBucket');
    const key = decodeURIComponent(pathname.slice(root.length + 1));
    if (key === '' && searchParams.has('list-type')) return list(searchParams);
    if (searchParams.has('uploads') || searchParams.has('uploadId'))
      return upload(method, key, searchParams, body);
    if (method === 'PUT') objects.set(key, body);
    if (method === 'DELETE') objects.delete(key);
    if (method === 'PUT' || method === 'DELETE') return { status: method === 'PUT' ? 200 : 204 };
    const whole = objects.get(key);
    if (whole === undefined) return refusal(404, 'NoSuchKey');
    const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(range) ?? [];
    const part = first === undefined ? whole : whole.subarray(Number(first), Number(last) + 1);
    return {
      status: first === undefined ? 200 : 206,
      headers: { 'content-length': part.length },
      body: part,
    };
  }

  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '/', 'http://bucket');
    void buffer(request)
      .then((sent) => answer(request.method ?? '', url, sent, request.headers.range))
      .then(
        ({ status = 200, headers, body }) => response.writeHead(status, headers).end(body),
        () => response.destroy(),
      );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${root}`,
    objects,
    rights,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

function refusal(status: number, code: string): Answer {
  return { status, body: `<Error><Code>${code}</Code></Error>` };
}
