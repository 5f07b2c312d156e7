import { listText } from '../../text/figures';
import { OFF_MARK, type OffSetting, settingName } from '../config/offSettings';

/** They decide neither what is backed up nor where it is copied. */
const WITHOUT_EFFECT = /^(policy\.(notices|rehearse)|encryption\..*|(incremental\.)?image)$/;

/** The verdict's reason while backups lack what the lost machine's settings asked for. */
export function settingsOffReason(off: readonly OffSetting[] = []) {
  const names = [...new Set(off.map(settingName))].filter((name) => !WITHOUT_EFFECT.test(name));
  if (names.length === 0) return undefined;
  return {
    code: 'settingsOff',
    label: 'settings off',
    text: `New backups are made without these settings, which are off since the recovery: ${listText(names)}.`,
    next: `In the configuration, check each line that ends with ${OFF_MARK}. Remove its "//", or delete the line.`,
    fixes: [{ type: 'openConfiguration' }],
  } as const;
}
