import type { List, Tone } from '../../core/model/sheet';

export type SettingButton = readonly [title: string, command: string];

export interface SettingRow {
  name: string;
  value: string;
  details?: List<string>;
  /** Set if the cluster lacks something. That may be intended, so it is no problem. */
  tone?: Tone | undefined;
  buttons: List<SettingButton>;
}
