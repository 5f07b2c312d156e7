import { textAt, objectAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';

/** Whether a volume's data is in memory, and so is lost as soon as no container uses the volume. */
export function isInMemoryVolume({ value }: Pick<Definition, 'value'>): boolean {
  const type = textAt(value, 'Options', 'type');
  return (textAt(value, 'Driver') ?? 'local') === 'local' && (type === 'tmpfs' || type === 'ramfs');
}

/** Returns where a volume's data is stored, unless that is the engine's own folder. */
export function externalStorageOf({ value }: Pick<Definition, 'value'>): string | undefined {
  if (isInMemoryVolume({ value })) return undefined;
  const options = objectAt(value, 'Options');
  const device = textAt(options, 'device');
  if (device !== undefined && device !== '' && device !== 'tmpfs') return device;
  const driver = textAt(value, 'Driver') ?? 'local';
  return driver === 'local' ? undefined : `its driver ${driver}`;
}
