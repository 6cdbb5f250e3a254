// Rewrites the configuration file of a running node. The disk may be slow, so that happens in the
// background, where the main loop's tasks run one at a time and in order.
//
// Threads   The main worker's, inside the gate.
// Failure   `done` gets the error, and logs it.
#pragma once

#include "node/node.h"

namespace banyan::node {

// Stores the settings as they are now. `done` runs on the main loop, outside the gate.
void store_settings(Node& node, config::RewriteRequest request,
                    std::move_only_function<void(const Result<>&)> done);

// Logs what a rewrite has done about the edits that it found. Any thread.
void log_edits(Node& node, const config::RewriteNotes& notes);

}  // namespace banyan::node
