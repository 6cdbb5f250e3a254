#include "node/stored_settings.h"

namespace banyan::node {

void store_settings(Node& node, config::RewriteRequest request,
                    std::move_only_function<void(const Result<>&)> done) {
  const auto written = std::make_shared<Result<config::RewriteNotes>>();
  node.env().main_loop().offload([written, write = node.config().rewriting(request),
                                  &files = node.env().files()] { *written = write(files); },
                                 [&node, written, done = std::move(done)]() mutable {
                                   if (!*written) return done(std::unexpected(written->error()));
                                   log_edits(node, **written);
                                   done({});
                                 });
}

void log_edits(Node& node, const config::RewriteNotes& notes) {
  for (const config::RewriteNote& note : notes)
    note.is_conflict ? node.logger().warning("{}", note.text)
                     : node.logger().notice("{}", note.text);
}

}  // namespace banyan::node
