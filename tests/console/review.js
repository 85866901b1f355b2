// Downloads the access review of acme in a browser, as $D/commas.csv and $D/semicolons.csv.

import {button, has, isAccessible, open, run} from './browser.js';

await run(async function review() {
  const page = await open({hash: 'directories/acme/users'});
  for (const separator of ['commas', 'semicolons']) {
    await button(page, 'Download access review').click();
    await page.getByLabel('Separator').selectOption(separator === 'commas' ? ',' : ';');
    const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
    await file.saveAs(`${process.env.D}/${separator}.csv`);
    await has(page, 'only the application knows are not listed');
  }
  await isAccessible(page, 'review');
});
