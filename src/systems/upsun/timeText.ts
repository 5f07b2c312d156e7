/** Formats a time to the minute: "2026-11-13 03:07 UTC". An invalid time is returned unchanged. */
export function utcMinuteText(time: string): string {
  const at = new Date(time);
  if (Number.isNaN(at.getTime())) return time;
  return `${at.toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}
