#include "protocols/replication/dropped.h"

#include <limits>
#include <vector>

#include "resp/client_write.h"
#include "resp/request_parser.h"
#include "resp/request_writer.h"

namespace banyan::replication {

Dropped dropped_after(std::int64_t common, Bytes stream, std::int64_t start, int database) {
  Dropped dropped;
  std::string selected = std::to_string(database);
  resp::RequestParser parser;
  const resp::Limits limits{.bulk_max = std::numeric_limits<std::size_t>::max() / 2,
                            .arguments_max = std::numeric_limits<std::int32_t>::max()};
  std::vector<Bytes> words;
  for (std::int64_t at = start; !stream.empty();) {
    words.clear();
    if (parser.parse(stream, limits, words) != resp::RequestParser::Outcome::command) break;
    const Bytes command = stream.substr(0, parser.consumed());
    stream.remove_prefix(command.size());
    at += static_cast<std::int64_t>(command.size());
    const auto is = [&](Bytes name) { return equals_ignoring_case(words[0], name); };
    if (words.empty() || (!resp::is_client_write(words[0]) && !is("SELECT"))) continue;
    if (is("SELECT") && words.size() == 2) selected = words[1];
    if (at <= common) continue;
    if (dropped.text.empty() && !is("SELECT"))
      dropped.text = resp::encode_command({"SELECT", selected});
    dropped.text += command;
    if (!is("SELECT") && !is("MULTI") && !is("EXEC")) ++dropped.writes;
  }
  if (dropped.writes == 0) dropped.text.clear();  // of empty transactions
  return dropped;
}

}  // namespace banyan::replication
