import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Store, useStore } from '../lib/store.ts';
import { Empty } from './basics.tsx';
import { Notice } from './notice.tsx';

type Component<Props> = (props: Props) => ComponentChildren;

/** A component whose script loads when it is first shown. */
export function lazy<Props extends object>(load: () => Promise<Component<Props>>): Component<Props> {
  const script = new Store<{ readonly View: Component<Props> } | 'loading' | 'failed'>('loading');
  return (props) => {
    const state = useStore(script);
    useLayoutEffect(() => {
      if (typeof state !== 'string') return;
      load().then(
        (View) => script.set({ View }),
        () => script.set('failed'),
      );
    }, []);
    if (state === 'loading') return <Empty text="Loading…" />;
    return state === 'failed' ? <NotLoaded /> : <state.View {...props} />;
  };
}

/** An upgrade changes the names of the scripts, and only a reload brings the new names. */
function NotLoaded(): VNode {
  return (
    <div role="alert">
      <Notice
        tone="error"
        message="This page did not load"
        hint="The host did not respond, or it was upgraded"
      >
        <button type="button" onClick={() => location.reload()}>
          Reload
        </button>
      </Notice>
    </div>
  );
}
