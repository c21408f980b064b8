// Moves through the studio and the administration by their links, on phones too.

/** Opens the page whose URL ends in `id`, from any other page with the same side bar. */
export async function openPage(page, id) {
  const section = page.locator(`.side-bar a[data-pages~="${id}"]`);
  const first = (await section.getAttribute('data-pages'))?.split(' ')[0];
  if (id === first || !(await section.getAttribute('aria-current'))) {
    if (!(await section.isVisible())) await page.locator('.side-bar > button').click();
    await section.click();
  }
  if (id !== first) await page.locator(`.page-links a[href$="/${id}"]`).click();
  await page.locator(`.panel[data-page="${id}"]`).waitFor({ state: 'attached' });
}
