window.visit = new Promise((resolve, reject) =>
  setInterval(() => {
    if (performance.now() > 60000) reject(new Error('The dashboard did not appear'));
    const [paint] = performance.getEntriesByName('first-contentful-paint');
    if (paint === undefined || window.hostsMs === undefined) return;
    const files = performance.getEntries().filter(({ initiatorType }) => initiatorType !== 'fetch');
    const bytes = files.reduce((sum, { encodedBodySize = 0 }) => sum + encodedBodySize, 0);
    resolve({ paintMs: paint.startTime, hostsMs, bytes });
  }, 100),
);
