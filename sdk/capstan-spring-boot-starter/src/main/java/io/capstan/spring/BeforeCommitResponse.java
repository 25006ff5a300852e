package io.capstan.spring;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;

/** A response that runs an action before every call that might commit its headers. */
final class BeforeCommitResponse extends HttpServletResponseWrapper {
  private final Runnable action;

  BeforeCommitResponse(HttpServletResponse response, Runnable action) {
    super(response);
    this.action = action;
  }

  @Override
  public void flushBuffer() throws IOException {
    action.run();
    super.flushBuffer();
  }

  @Override
  public void sendError(int status) throws IOException {
    action.run();
    super.sendError(status);
  }

  @Override
  public void sendError(int status, String message) throws IOException {
    action.run();
    super.sendError(status, message);
  }

  @Override
  public void sendRedirect(String location) throws IOException {
    action.run();
    super.sendRedirect(location);
  }

  @Override
  public void sendRedirect(String location, int status) throws IOException {
    action.run();
    super.sendRedirect(location, status);
  }

  @Override
  public void sendRedirect(String location, boolean clear) throws IOException {
    action.run();
    super.sendRedirect(location, clear);
  }

  @Override
  public void sendRedirect(String location, int status, boolean clear) throws IOException {
    action.run();
    super.sendRedirect(location, status, clear);
  }

  @Override
  public ServletOutputStream getOutputStream() throws IOException {
    return new Bytes(super.getOutputStream());
  }

  @Override
  public PrintWriter getWriter() throws IOException {
    PrintWriter target = super.getWriter();
    return new PrintWriter(new Characters(target)) {
      @Override
      public boolean checkError() {
        return super.checkError() || target.checkError();
      }
    };
  }

  private final class Bytes extends ServletOutputStream {
    private final ServletOutputStream target;

    Bytes(ServletOutputStream target) {
      this.target = target;
    }

    @Override
    public void write(int value) throws IOException {
      action.run();
      target.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      action.run();
      target.write(bytes, offset, length);
    }

    @Override
    public void flush() throws IOException {
      action.run();
      target.flush();
    }

    @Override
    public void close() throws IOException {
      action.run();
      target.close();
    }

    @Override
    public boolean isReady() {
      return target.isReady();
    }

    @Override
    public void setWriteListener(WriteListener listener) {
      target.setWriteListener(listener);
    }
  }

  private final class Characters extends Writer {
    private final PrintWriter target;

    Characters(PrintWriter target) {
      this.target = target;
    }

    @Override
    public void write(char[] characters, int offset, int length) {
      action.run();
      target.write(characters, offset, length);
    }

    @Override
    public void flush() {
      action.run();
      target.flush();
    }

    @Override
    public void close() {
      action.run();
      target.close();
    }
  }
}
