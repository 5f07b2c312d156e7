import { type Permission, PERMISSIONS } from '../../core/config/permissions';
import type { Dialog } from '../dialog';

export function askPermission(dialog: Dialog, field: Permission, summary: string | undefined) {
  const { question, effect, button } = PERMISSIONS[field];
  return dialog.confirm({
    id: field,
    prompt: question,
    summary: summary === undefined ? [] : [summary],
    mustRead: [effect],
    accept: button,
    decline: 'Not Now',
  });
}
