import type { VNode } from 'preact';
import { Notice } from '../parts/notice.tsx';

export function PlainWarning(): VNode | null {
  if (isSecureContext) return null;
  return (
    <Notice tone="info" message="This connection is not encrypted">
      <p>
        Others on your network could read what you send. On a shared network,{' '}
        <a href={`https://${location.host}/${location.hash}`}>use HTTPS</a>.
      </p>
    </Notice>
  );
}
