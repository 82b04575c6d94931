import { useRef } from 'preact/hooks';

/** Keeps the old value while a dialog is open. A step removes its own row from a list, and the dialog would go with it. */
export function useSteady<T>(value: T): T {
  const kept = useRef(value);
  if (document.querySelector('dialog[open]') === null) kept.current = value;
  return kept.current;
}
