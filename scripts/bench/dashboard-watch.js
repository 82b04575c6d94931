// Runs in the page. A timer that is set during a frame fires after that frame is drawn.
new MutationObserver((_, observer) => {
  if (document.querySelector('.host') === null) return;
  observer.disconnect();
  requestAnimationFrame(() => setTimeout(() => (window.hostsMs = performance.now())));
}).observe(document, { childList: true, subtree: true });
