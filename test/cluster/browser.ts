import { join } from 'node:path';
import axe from 'axe-core';
import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';

const TABS_MAX = 60;
const LOOKS = [
  { colorScheme: 'dark', width: 360, height: 740 },
  { colorScheme: 'light', width: 1_200, height: 800 },
] as const;
const VIOLATIONS = `axe.run({ preload: false, resultTypes: ['violations'] }).then(({ violations }) =>
  violations.flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => [id, html, failureSummary].join(' '))))`;

/** Checks the page with axe, on a dark phone and a light desktop. Saves pictures if KITH_TEST_PICTURES names a folder. */
export async function audit(page: Page, name: string): Promise<void> {
  const pictures = process.env['KITH_TEST_PICTURES'];
  if (await page.evaluate('window.axe === undefined')) await page.evaluate(axe.source);
  for (const { colorScheme, width, height } of LOOKS) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await page.locator(`html[style*=${colorScheme}]`).waitFor();
    if (pictures !== undefined)
      await page.screenshot({ path: join(pictures, `${name}-${colorScheme}.png`), fullPage: true });
    expect.soft(await page.evaluate(VIOLATIONS), name).toEqual([]);
    expect.soft(await page.evaluate('document.documentElement.scrollWidth'), name).toBeLessThanOrEqual(width);
  }
}

export async function hasFocus(target: Locator): Promise<boolean> {
  return (await target.and(target.page().locator(':focus')).count()) === 1;
}

/** Presses Tab until the target has the focus, then Enter. */
export async function useByKeyboard(target: Locator): Promise<void> {
  await target.waitFor();
  for (let presses = 0; presses < TABS_MAX; presses += 1) {
    if (await hasFocus(target)) return target.page().keyboard.press('Enter');
    await target.page().keyboard.press('Tab');
  }
  throw new Error(`Tab never reached "${await target.textContent()}"`);
}

/** Headless Chromium never hides a tab, so this sends the page the same event. */
export async function setHidden(page: Page, isHidden: boolean): Promise<void> {
  await page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'))`);
}
