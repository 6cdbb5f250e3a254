// Wire: the client's end of a connection to a node, over any Loop: sends as soon as it can, and
// passes on what it receives. For programs that talk to real or simulated nodes from outside.
//
// Threads   The loop's.
// Failure   on_end() reports that there is no connection: it could not be made, or has ended.
//           connect() may be called again at any time.
#pragma once

#include <memory>
#include <string>

#include "base/env.h"

namespace banyan::sim {

class Wire : private StreamHandler {
 public:
  explicit Wire(Loop& loop) : loop_(loop) {}
  virtual ~Wire() = default;
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;

  void connect(const Address& to);  // drops what it had before
  void send(Bytes bytes);           // before the connection stands, too
  void close();                     // without on_end()
  bool is_open() const { return stream_ != nullptr; }

 protected:
  virtual void on_bytes(Bytes bytes) = 0;
  virtual void on_end() = 0;
  Loop& loop() { return loop_; }

 private:
  void on_connected() override;
  void on_readable() override;
  void on_writable() override { flush(); }
  void on_connect_failed(const Error&) override;
  void flush();

  Loop& loop_;
  std::unique_ptr<Stream> stream_;
  std::string unsent_;
  bool is_connected_ = false;
};

}  // namespace banyan::sim
