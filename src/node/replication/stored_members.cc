#include "node/replication/stored_members.h"

#include <fmt/core.h>

#include "base/text_file.h"
#include "node/clients/worker.h"

namespace banyan::node {

// At another port, the server is not the member that its group knows.
std::string StoredMembers::path() const {
  return fmt::format("{}/members-{}.conf", node_.settings().persistence.directory,
                     replication_port(node_));
}

void StoredMembers::read() {
  stored_path_ = path();
  if (!node_.env().files().exists(stored_path_)) return;
  const Result<std::string> text = read_text_file(node_.env().files(), stored_path_);
  membership_ = replication::Membership::parse(text.value_or(""), node_.main_worker().loop().now());
  stored_text_ = membership_.text();
  if (!membership_.has_group())
    node_.logger().warning("Cannot read the members of this server's group from {}: {}",
                           stored_path_, text ? "the file is damaged" : text.error().describe());
}

void StoredMembers::tick(Instant now) {
  constexpr Duration kRetryPause = 5s;
  membership_.tick(now);
  if (is_writing_ || (failed_at_ && now - *failed_at_ < kRetryPause)) return;
  const std::string text = membership_.text();
  if (text == stored_text_ && (text.empty() || path() == stored_path_)) return;
  is_writing_ = true;
  const auto result = std::make_shared<Result<>>();
  thread_.start("members");
  thread_.offload(
      [result, text, path = path(), &files = node_.env().files()] {
        if (!text.empty()) *result = write_whole_file(files, path, text);
        if (text.empty() && files.exists(path)) *result = files.remove(path);
      },
      [this, result, text, now, path = path()] {
        is_writing_ = false;
        if (*result) {
          stored_text_ = text;
          stored_path_ = path;
          failed_at_.reset();
        } else if (!std::exchange(failed_at_, now)) {
          node_.logger().warning(
              "Cannot store the members of this server's group: {}. After a restart as the "
              "primary, it may not wait for a replica that has newer data.",
              result->error().describe());
        }
      });
}

}  // namespace banyan::node
