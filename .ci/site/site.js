// Prepares the tables for site.css.
for (const table of document.querySelectorAll('main table')) {
  const headings = [...table.querySelectorAll('th')].map((heading) => heading.textContent);
  for (const cell of table.querySelectorAll('td')) {
    cell.dataset.heading = headings[cell.cellIndex];
  }
  // A long name may wrap after an underscore, a dot or a slash, so that it does not widen its column.
  for (const code of table.querySelectorAll('td code')) {
    if (code.textContent.length > 20) {
      const pieces = code.textContent.split(/(?<=[_./(])/);
      code.replaceChildren(...pieces.flatMap((piece) => [piece, document.createElement('wbr')]));
    }
  }
}
