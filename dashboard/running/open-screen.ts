import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { AdoptedStyle } from './adopted-style.ts';

customElements.define('adopted-style', AdoptedStyle);

/** Shows a terminal that fills `box` until the signal aborts. */
export function openScreen(box: HTMLElement, signal: AbortSignal): Terminal {
  const { fontFamily, backgroundColor, color } = getComputedStyle(box);
  const terminal = new Terminal({
    fontFamily,
    fontSize: 13,
    theme: { background: backgroundColor, foreground: color },
    minimumContrastRatio: 4.5,
    scrollback: 5_000,
  });
  const fitter = new FitAddon();
  terminal.loadAddon(fitter);
  // The shell needs Tab, so Shift+Tab is the keyboard's way out.
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(key === 'Tab' && shiftKey));
  terminal.open(box);
  fitter.fit();
  const observer = new ResizeObserver(() => fitter.fit());
  observer.observe(box);
  scrollByTouch(box, terminal);
  signal.addEventListener('abort', () => {
    observer.disconnect();
    terminal.dispose();
  });
  return terminal;
}

/** xterm.js 6.0 does not handle swipes. */
function scrollByTouch(box: HTMLElement, terminal: Terminal): void {
  let lastY = 0;
  box.addEventListener('pointerdown', ({ clientY }) => (lastY = clientY));
  box.addEventListener('pointermove', ({ pointerType, clientY }) => {
    if (pointerType !== 'touch') return;
    const linePx = box.clientHeight / terminal.rows;
    const lines = Math.trunc((lastY - clientY) / linePx);
    lastY -= lines * linePx;
    terminal.scrollLines(lines);
  });
}
