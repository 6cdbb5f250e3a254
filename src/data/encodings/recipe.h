// A value as a *recipe*: a row of short commands that build it, of which each leaves a valid value.
// In that form a large value travels to another server, and on to its replicas and its disk.
//
// An opaque type that has such commands provides two overloads, as data/documents/recipe.h does.
// data/persist/value_commands.h sends the others with RESTORE.
//
// Threads   None.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "base/bytes.h"

namespace banyan::encodings {

// Which values are sent as recipes.
struct Division {
  std::size_t bytes_min = SIZE_MAX;  // of the saved form, roughly
  bool is_for_banyan = false;        // the receiver, and all that follow it
  bool takes_blocks = false;         // the receiver knows XADD BLOCK
};

// A recipe is written in pieces. Between two, the value may move or be replaced by a reader.
class RecipeWriter {
 public:
  // `arguments` are the words after the key.
  virtual void command(Bytes name, std::span<const Bytes> arguments) = 0;
  void command(Bytes name, std::initializer_list<Bytes> arguments) {
    command(name, std::span(arguments.begin(), arguments.size()));
  }
  // Counts work that has written no command, in the time that it takes to write a byte.
  virtual void spend(std::size_t work) = 0;
  virtual std::size_t work_left() const = 0;  // of this piece
  virtual bool is_for_banyan() const = 0;

  // What the value remembers from one piece to the next.
  template <class Notes>
  Notes& notes() {
    if (any_notes() == nullptr) any_notes() = std::make_shared<Notes>();
    return *static_cast<Notes*>(any_notes().get());
  }

 protected:
  ~RecipeWriter() = default;

 private:
  virtual std::shared_ptr<void>& any_notes() = 0;
};

}  // namespace banyan::encodings
