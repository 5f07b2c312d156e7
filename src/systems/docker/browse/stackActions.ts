import { type Action, applicableEntries } from '../../../core/model/sheet';
import { restoreOnlyAction } from '../../shared/sheetParts';
import type { SwarmManifest } from '../archive/layout';

/** A backup of some members of a stack does not show what the stack was, so it offers no rollback. */
export function stackRestoreActions(name: string, only: SwarmManifest['only']): Action[] {
  const on = `stack/${name}`;
  const isWhole = only?.some((chosen) => chosen.kind === 'stack' && chosen.name === name) ?? true;
  return applicableEntries([
    isWhole && {
      id: 'rollBack',
      on,
      icon: 'discard',
      title: `Roll Back ${name}…`,
      hint: 'Plans to replace its services and data with those of this backup, and to delete what was added since.',
    },
    restoreOnlyAction(name, on),
  ]);
}
