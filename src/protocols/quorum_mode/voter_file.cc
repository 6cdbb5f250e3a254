#include "protocols/quorum_mode/voter_file.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::quorum_mode {

std::string to_text(const VoterFile& file) {
  return fmt::format("epoch {}\ncandidate {}\ncomplete {}\n", number(file.promise.epoch),
                     file.promise.candidate.empty() ? "-" : file.promise.candidate,
                     file.is_complete ? "yes" : "no");
}

Result<VoterFile> parse_voter_file(Bytes text) {
  VoterFile file;
  bool has_epoch = false;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const Bytes line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty()) continue;
    const std::size_t space = std::min(line.find(' '), line.size());
    const Bytes name = line.substr(0, space);
    const Bytes value = line.substr(std::min(space + 1, line.size()));
    if (name == "epoch") {
      const auto epoch = quorum::parse_epoch(value);
      if (!epoch) return fail("the epoch is no number");
      file.promise.epoch = *epoch;
      has_epoch = true;
    } else if (name == "candidate") {
      file.promise.candidate = value == "-" ? Bytes() : value;
    } else if (name == "complete") {
      file.is_complete = value == "yes";
    } else {
      return fail("a line begins with an unknown word");
    }
  }
  if (!has_epoch) return fail("it names no epoch");
  return file;
}

}  // namespace banyan::quorum_mode
