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

/** `timeText` with the second: "3 May 10:00:05". */
export function secondText(time: Time, now = new Date()): string {
  return `${timeText(time, now)}:${twoDigits(new Date(time).getSeconds())}`;
}

/** The long form of `timeText`, where the second or the zone matters: "3 May 2026 10:00:05 UTC+2". */
export function fullTimeText(time: Time): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return String(time);
  const day = `${date.getDate()} ${monthText(date)} ${date.getFullYear()}`;
  return `${day} ${clockText(date)}:${twoDigits(date.getSeconds())} ${zoneText(date)}`;
}

function zoneText(date: Date): string {
  const offset = -date.getTimezoneOffset();
  if (offset === 0) return 'UTC';
  const hours = Math.floor(Math.abs(offset) / 60);
  const minutes = Math.abs(offset) % 60;
  return `UTC${offset < 0 ? '-' : '+'}${hours}${minutes === 0 ? '' : `:${twoDigits(minutes)}`}`;
}

/** A UTC time as a word of a sentence. A time in quotes, or in a path, is part of somebody's name for something. */
const UTC_TIME =
  /"[^"\n]*"|(?<=^|[ (])(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(?:Z| UTC)(?=[.,;:)]*(?:\s|$))/g;

/** A quoted text, or a backup that is named by its ID. The first ten digits of an ID are the time when it was saved. */
const BACKUP_ID =
  /"[^"\n]*"|(?<![\w-])((?:the )?)((?:safety )?backup) (0[0-9A-Z]{9})[0-9A-Z]{16}\b(,? (?:from|made) )?/gi;
const ID_DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

function withArticle(noun: string, replaced: string): string {
  return `${/^[A-Z]/.test(replaced) ? 'The' : 'the'} ${noun.toLowerCase()}`;
}

/** Nobody types an ID in the editor, whose lists name a backup by its time. */
function withoutBackupIds(sentence: string, now: Date): string {
  return sentence.replace(
    BACKUP_ID,
    (match, _, noun?: string, digits?: string, ownTime?: string) => {
      if (noun === undefined || digits === undefined) return match;
      const saved = digits.split('').reduce((sum, digit) => sum * 32 + ID_DIGITS.indexOf(digit), 0);
      return `${withArticle(noun, match)}${ownTime?.replace(',', '') ?? ` saved ${timeText(saved, now)}`}`;
    },
  );
}

/** Rewrites the UTC times and the IDs of backups in a sentence that was written for the command line too, such as an error. */
export function withLocalTimes(sentence: string, now = new Date()): string {
  return withoutBackupIds(sentence, now).replace(
    UTC_TIME,
    (match, day?: string, clock?: string) => {
      const time = Date.parse(`${day ?? ''}T${clock ?? ''}Z`);
      return Number.isNaN(time) ? match : timeText(time, now);
    },
  );
}
