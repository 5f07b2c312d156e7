/** A time in the user's time zone, to the second. */
export function localTimeText(iso: string): string {
  const date = new Date(iso);
  const pad = (n: number) => String(n).padStart(2, '0');
  return (
    `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())} ` +
    `${pad(date.getHours())}:${pad(date.getMinutes())}:${pad(date.getSeconds())}`
  );
}

/** A short time for a title, in the user's time zone: "3 May 10:00". The year is added if it is not the current one. */
export function shortTimeText(iso: string, now: Date): string {
  const date = new Date(iso);
  const day = new Intl.DateTimeFormat('en-GB', {
    day: 'numeric',
    month: 'short',
    ...(date.getFullYear() !== now.getFullYear() && { year: 'numeric' }),
  }).format(date);
  return `${day} ${localTimeText(iso).slice(11, 16)}`;
}

const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');

type Time = string | number | Date;

const twoDigits = (n: number) => String(n).padStart(2, '0');

/** A day in the user's time zone: "3 May". The year is added if it is not the current one. */
export function dayText(time: Time, now = new Date()): string {
  const date = new Date(time);
  const year = date.getFullYear() === now.getFullYear() ? '' : ` ${date.getFullYear()}`;
  return `${date.getDate()} ${monthText(date)}${year}`;
}

/** "May". */
export function monthText(time: Time): string {
  return MONTHS[new Date(time).getMonth()] ?? '';
}

/** "10:00", in the user's time zone. */
export function clockText(time: Time): string {
  const date = new Date(time);
  return `${twoDigits(date.getHours())}:${twoDigits(date.getMinutes())}`;
}

/** The editor's one format for a time: "3 May 10:00". */
export function timeText(time: Time, now = new Date()): string {
  return `${dayText(time, now)} ${clockText(time)}`;
}
