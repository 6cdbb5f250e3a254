// The judge of a deployment: it says whether clients are served, whether they would still be served
// after the next failure, and what is wrong. The dashboard, `banyan doctor`, `banyan deploy` and
// the operator all print its findings. codes.h lists their codes.
//
// The programs share one judge so that they cannot contradict each other. It does not predict who
// wins an election: every replica that can be promoted must be able to serve, and every Sentinel
// that can be elected must reach it. It may therefore call a machine critical whose loss would have
// been survived by luck.
//
// Vocabulary   A machine or a zone is *critical* unless there is evidence that, after its loss,
//              every group would have a primary that accepts writes, and a proxy would be left.
// Invariants   A node counts only if it has answered, and a link only if its owner reports that it
//              works. What depends on a node that could not be asked has the level `unknown`.
//              No two findings have the same code and subject. Texts and headlines contain no
//              numbers that change over time; the evidence may. Each finding but a remark is in
//              exactly one incident.
// Threads      None; pure functions.
#pragma once

#include <span>

#include "operations/proxy_view.h"
#include "operations/verdict.h"

namespace banyan::operations {

// What belongs to a deployment although its nodes do not name it.
struct Companions {
  std::span<const ProxyView> proxies = {};
  bool has_backups = false;
  std::vector<Finding> findings = {};  // what only the caller can see
};

Verdict judge(const Survey& survey, const Companions& companions = {});
// For a caller that examines a proxy by itself.
std::vector<Finding> judge_certificates_of_proxy(const std::string& address,
                                                 const CertificateTimes& left);

}  // namespace banyan::operations
