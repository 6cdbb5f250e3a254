// Model: what a node's data are, as simply as they can be said: strings and lists by name, for
// judging the answers of a real one.
//
// Invariants   run() changes nothing; apply() does. An entry without items does not exist.
// Threads      None; a value.
// Failure      Commands that the model does not know do nothing, and answer what was told.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/history/history.h"

namespace banyan::sim {

class Model {
 public:
  static constexpr unsigned kDatabases = 4;  // that are in use

  struct Place {
    unsigned database = 0;
    std::string key;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  struct Datum {
    bool is_list = false;
    std::vector<std::string> items;  // of a string, one
    friend bool operator==(const Datum&, const Datum&) = default;
  };
  using Data = std::map<Place, Datum>;

  struct Message {
    std::string channel, text;
    friend bool operator==(const Message&, const Message&) = default;
  };
  // Only the client that sent them can distinguish two commands with equal effects.
  struct Effects {
    Data changed;  // only what is different from before
    std::vector<Message> messages;
    bool none() const { return changed.empty() && messages.empty(); }
    friend bool operator==(const Effects&, const Effects&) = default;
  };
  struct Outcome {
    Effects effects;
    resp::Value reply;
  };

  // What a command, or a transaction, would do now and answer. Where a node is free to choose (the
  // order of KEYS) or the model knows nothing (how many heard a message), it answers as `told`.
  Outcome run(unsigned database, const std::vector<Words>& commands, bool is_transaction,
              const resp::Value& told) const;
  void apply(const Effects& effects);

  const Data& data() const { return data_; }

 private:
  Data data_;
};

// Such a command may change something that the log tells.
bool may_write(const Words& command);
// The log has it even when it changed nothing.
bool is_always_logged(const Words& command);
// An answer that says that the command did not run: anything but what the data themselves forbid.
bool is_refusal(const resp::Value& reply);

}  // namespace banyan::sim
