// The servers keep the last report of a backup program after it has gone. When the destination has
// changed, that report is withdrawn, so that any later one is about the present destination.
#include "programs/operator/parts.h"

namespace banyan::kubernetes {

Result<NextStep> keep_backup_destination(Scene& scene) {
  const std::string wanted = destination_of(scene.description);
  std::string& known = scene.report.backup_destination;
  if (known.empty()) known = wanted;
  if (known == wanted) return NextStep();
  const std::string digest = wanted.empty() ? "" : backup_pod(scene.resource).digest;
  if (!std::ranges::all_of(scene.inventory.all(kPod, "backup"), [&](const Object* pod) {
        return at(*pod, "metadata.annotations", kDigestAnnotation).text == digest;
      }))
    return NextStep(Step{Step::Kind::wait, "Waiting for the former backup program to end."});
  std::vector<deploy::Wire::Call> calls;
  for (const deploy::Seen& server : scene.view.members)
    if (server.facts.backup) calls.push_back({server.reach, {{"REPLCONF", "BACKUP", "NONE"}}});
  TRY_DO(scene.tools.wire.order(calls));
  known = wanted;
  return NextStep(Step{Step::Kind::send, "The reports of the former backups were withdrawn."});
}

}  // namespace banyan::kubernetes
