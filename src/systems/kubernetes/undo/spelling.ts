import { coreErrors } from '../../../core/errors';

/** @throws `core.unsupported` for a path that only a restore accepts */
export function assertPath(text: string): void {
  if (/^(volume|dump)\//.test(text)) {
    throw coreErrors.unsupported({
      message: `An undo never changes volumes or dumps, such as "${text}".`,
      next: 'Leave out this path. To get the data back, restore it from the earlier backup.',
    });
  }
}
