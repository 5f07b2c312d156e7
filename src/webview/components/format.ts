/** Returns the page's language, which is VS Code's. */
function pageLanguage(): string | undefined {
  const lang = typeof document === 'undefined' ? '' : document.documentElement.lang;
  return lang === '' ? undefined : lang;
}

/** Formats a share as a percentage. A tiny share is shown as "< 0.1%", not as 0%. */
export function percentText(part: number, whole: number, locale = pageLanguage()): string {
  if (whole <= 0 || part <= 0) return '0%';
  const percent = (part / whole) * 100;
  if (percent < 0.1) return '< 0.1%';
  return `${new Intl.NumberFormat(locale, {
    minimumFractionDigits: percent < 99.95 ? 1 : 0,
    maximumFractionDigits: percent < 99.95 ? 1 : 0,
  }).format(percent)}%`;
}
