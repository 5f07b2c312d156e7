type Answer = [question: RegExp, typed: string];

/** Selects a row of a set-up's summary by its label. Enter alone accepts the summary. */
export const inSummary = (label = ''): Answer => [/1 {2}(Add|Save) [^]*change it \[1\]: /, label];

export const ACCEPT = inSummary();

export const named = (name: string): Answer[] => [
  inSummary('name'),
  [/Name for the cluster.*: /, name],
];

export const copiesAt = (location: string): Answer[] => [
  inSummary('copy'),
  [/Location for copies.*: /, location],
];

export const NO_SCHEDULE: Answer[] = [inSummary('schedule'), [/backups are made.*: /, 'none']];

export const UNENCRYPTED: Answer[] = [inSummary('encryption'), [/Encrypt them.*: /, 'none']];

export const acceptWith = (passphrase: string): Answer[] => [
  ACCEPT,
  [/New passphrase for .*: /, passphrase],
  [/again: /, passphrase],
];

/** Adds a new cluster without a schedule and without a backup. */
export const ONLY_ADD = [...NO_SCHEDULE, inSummary('add without a backup')];
