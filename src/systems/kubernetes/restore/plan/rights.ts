import { isCustom } from '../../objects/known';
import { isWritten, note, refuse } from '../step';
import type { Planning } from '../planning';

/** A dry run tries only the first write of an object. Jobs and CronJobs check the right to their status themselves. */
export async function checkLaterWrites(planning: Planning): Promise<void> {
  for (const step of planning.steps.filter(isWritten)) {
    if (step.isSingleWrite !== true && (await planning.isDenied(step, 'patch'))) {
      step.acceptable = false;
      refuse(
        step,
        'refused',
        `This user may not patch ${step.resource.id}, which a restore needs. Ask for that right, or leave the object out.`,
      );
    } else if (step.status !== undefined && isCustom(step.resource)) {
      if (await planning.isDenied(step, 'update', 'status')) {
        step.status = undefined;
        note(step, 'Its status may be missing until its operator writes it.', 'status');
      } else {
        note(step, 'Its status is restored too.');
      }
    }
  }
}
