import { useState } from 'preact/hooks';

/** Keeps the searched name in the page's history entry, so that Back returns to the results. */
export function useSearch(): readonly [string, (name: string) => void] {
  const [name, setName] = useState((history.state as { readonly search?: string } | null)?.search ?? '');
  function keep(search: string): void {
    history.replaceState({ search }, '');
    setName(search);
  }
  return [name, keep];
}
