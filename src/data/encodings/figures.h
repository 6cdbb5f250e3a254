// A value as a row of numbers and strings, which is how the modules of Redis save their types.
// data/persist/value_module.h puts the RDB format around them.
//
// Threads   None.
// Failure   A reader fails with corrupt or need_more.
#pragma once

#include <functional>
#include <limits>
#include <memory>
#include <string>

#include "base/hash.h"
#include "base/result.h"

namespace banyan::encodings {

// A snapshot writes a big value in pieces. For each piece, the value goes through all its figures
// again, and the writer calls only the functions whose text it writes now.
class FigureWriter {
 public:
  static constexpr std::size_t kPageBytes = 64UL * 1024;
  using AppendPage = std::function<void(std::string& to, std::size_t page)>;

  virtual void number(std::uint64_t value) = 0;
  virtual void real(double value) = 0;
  virtual void text(const std::function<std::string()>& make) = 0;
  // Writes one string of `size` bytes. All its pages but the last have kPageBytes.
  virtual void pages(std::size_t size, const AppendPage& append) = 0;
  // Calls `write` once for each row, in order, over as many pieces as that takes. A row has any
  // number of numbers and texts. `write` returns the work that it did besides.
  virtual void rows(std::size_t count, const std::function<std::size_t(std::size_t)>& write) = 0;
  // What the value remembers from one piece to the next. It is null at first.
  virtual std::shared_ptr<void>& notes() = 0;

 protected:
  ~FigureWriter() = default;
};

class FigureReader {
 public:
  virtual Result<std::uint64_t> number() = 0;
  virtual Result<std::int64_t> signed_number() = 0;
  virtual Result<double> real() = 0;
  virtual Result<Bytes> text() = 0;  // valid until the next one
  // These read a text that may be long. The first returns its size, and the second the next part,
  // which must be the last thing that a step reads. A text of up to kPageBytes is one part.
  virtual Result<std::uint64_t> begin_parts() = 0;
  virtual Result<Bytes> next_part() = 0;
  virtual std::unexpected<Error> corrupt(Bytes what) const = 0;
  // For the hash tables of the value that is being loaded.
  virtual HashSecret secret() const = 0;

  template <class T>
  Result<> number_into(T& to) {
    TRY(const std::uint64_t value, number());
    if (value > std::numeric_limits<T>::max()) return corrupt("a number is out of range");
    to = static_cast<T>(value);
    return {};
  }

 protected:
  ~FigureReader() = default;
};

// Builds a value from its figures, in steps that each take little time however large the value is.
template <class Value>
class FigureLoader {
 public:
  virtual ~FigureLoader() = default;

  // Returns true after the last figure. If the reader fails with need_more, the step is repeated
  // later from its first figure, so it must read all that it needs before it changes the value.
  virtual Result<bool> step(FigureReader& in) = 0;
  virtual Value take() = 0;
  // For a value that is only checked: frees what has been built so far, and returns its memory.
  virtual std::size_t forget() = 0;
};
template <class Value>
using LoaderOf = std::unique_ptr<FigureLoader<Value>>;

}  // namespace banyan::encodings
